extension MetricCatalogue {
    static let security: [Metric] = [
        .gauge("toystore_tls_required", "1 if this node serves nobody without TLS and a login.") {
            $0.runtime.security?.servesPlaintext == false
        },
        .gauge("toystore_secrets", "Secrets in use: 0 without a secret file, and more than 1 during a rotation.") {
            $0.runtime.security?.secretCount ?? 0
        },
        .gauge(
            "toystore_certificate_expiry_timestamp_seconds",
            "When the certificate of --tls-cert expires, since 1970. Those that a secret derives never do."
        ) { $0.runtime.security?.certificateExpiry.map(Double.init) },
        .gauge(
            "toystore_credential_file_unusable",
            "1 if a changed secret or certificate cannot be used, so that the last good one is."
        ) { $0.runtime.security?.hasUnusableFile ?? false },
        .counter(
            "toystore_refused_logins_total",
            "Handshakes and logins that were refused, and connections that were ended for lack of a valid login."
        ) { $0.runtime.security?.refusedLogins ?? 0 },
        .counter("toystore_denied_operations_total", "Operations that their caller may not perform.") {
            $0.runtime.security?.deniedOperations ?? 0
        },
    ]
}
