import PlantedBugs

extension PlantedBug {
    /// A member that still has a revoked token brings it back.
    package static var tokenOutlivesRevocation: PlantedBug { PlantedBug() }
    /// A change of the ledger is acknowledged although only a minority has it.
    package static var minorityConfirmsLedger: PlantedBug { PlantedBug() }
    /// A member confirms a ledger before it is on its disk.
    package static var ledgerIsConfirmedBeforeStored: PlantedBug { PlantedBug() }
    /// TLS is required although a member has not shown that it has the secret.
    package static var requirementOverlooksSilentMember: PlantedBug { PlantedBug() }
    /// A new node serves plaintext before a member has told it whether the cluster does.
    package static var newNodeAllowsPlaintext: PlantedBug { PlantedBug() }
    /// A rotation advises to drop the first secret although a member that is down may lack the next.
    package static var rotationOverlooksSilentMember: PlantedBug { PlantedBug() }
    /// A former member that goes on serving clients stops asking for the ledger.
    package static var formerMemberStopsAsking: PlantedBug { PlantedBug() }
    /// A command goes on although its survey has shown that the token of its caller is revoked.
    package static var revokedCallerGoesOn: PlantedBug { PlantedBug() }
}
