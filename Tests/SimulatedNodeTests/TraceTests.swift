import Causality
import Coordinator
import NodeControl
import ReplicaSync
import StateMachines
import Storage
import TableEngine
import TableItems
import Testing
import VirtualDisk

@testable import ClusterSimulator
@testable import SimulatedNode

/// The canonical stories of the store, as text files in `Traces`. They document how the parts work together, and a
/// change of the protocol shows up as a difference in them.
///
/// `WRITE_TRACES=1 swift test --filter SimulatedNodeTests.TraceTests` updates the files.
@Suite struct TraceTests {
    @Test func `a put`() throws {
        let trace = try KeyTrace(nodes: 4)
        trace.put("apples", to: "d")
        trace.run(.seconds(1))
        try trace.expect(
            matches: "put",
            """
            A client writes through d, which does not own the key. So d forwards the write to the first owner, a, which
            gives it a dot and sends the object to the other owners, b and c. The client gets its response once two
            owners have the write on disk.
            """)
    }

    @Test func `a put at a stale coordinator`() throws {
        let trace = try KeyTrace(nodes: 3)
        trace.crash("a")
        trace.run(.seconds(5))
        trace.put("apples", to: "b")
        trace.run(.seconds(1))
        let b = try #require(trace.cluster.hosts[trace.host("b")].node)
        for hint in try b.reader.hints(for: trace.cluster.hosts[trace.host("a")].id, from: 0, limit: 1).hints {
            _ = b.store.prepare(
                .dropHint(recipient: hint.recipient, token: hint.token, key: hint.key, sequence: hint.sequence), wall: 0
            )
        }
        try b.store.commit()
        try trace.start("a")
        trace.run(.seconds(10))
        trace.skip()
        trace.put("pears", to: "a")
        trace.run(.seconds(1))
        try trace.expect(
            matches: "stale-coordinator",
            """
            The first owner, a, has missed a write. It coordinates a write without a context, which has to replace that
            one. The other owners report what the object lacked, so they do not count, and the outcome is unknown. Then a
            reads what it has missed.
            """)
    }

    @Test func `a local put`() throws {
        let trace = try KeyTrace(nodes: 6, sites: 2)
        trace.put("apples", to: "a")
        trace.run(.seconds(1))
        for other in trace.cluster.hosts where other.index % 2 != trace.host("a") % 2 {
            for host in trace.cluster.hosts where host.index % 2 != other.index % 2 {
                trace.cluster.world.network.delays[World.pair(host.index, other.index)] = 10_000_000
            }
        }
        trace.skip()
        trace.put("pears", to: "a", .local)
        trace.run(.seconds(1))
        try trace.expect(
            matches: "local-put",
            """
            Six owners are at two sites, and a is the first at its own. It asks one neighbour whether that has the same
            copy, and then writes once. All owners get the object, but the client waits only for two of its site.
            """)
    }

    @Test func `a put to a fallback`() throws {
        let trace = try KeyTrace(nodes: 4)
        trace.crash("c")
        trace.run(.seconds(5))
        trace.put("apples", to: "a")
        trace.run(.seconds(10))
        try trace.start("c")
        trace.run(.seconds(10))
        try trace.expect(
            matches: "fallback",
            """
            The owner c is dead, so the fallback d stores the object in its place, and there are three copies as usual.
            As d does not own the key, it compares its copy with those of the owners until all of them have it. Then it
            deletes its own. While an owner is away, a may have missed writes, so it reads the key first.
            """)
    }

    @Test func `a put that leaves a hint`() throws {
        let trace = try KeyTrace(nodes: 3)
        trace.crash("c")
        trace.run(.seconds(5))
        trace.put("apples", to: "a")
        trace.run(.seconds(10))
        try trace.expect(
            matches: "hint",
            """
            The owner c is dead, and with three nodes there is no fallback. Two copies are enough for the client, and
            the coordinator stores a hint, so that c gets the write later.
            """)
    }

    @Test func `the delivery of a hint`() throws {
        let trace = try KeyTrace(nodes: 3)
        trace.crash("c")
        trace.run(.seconds(5))
        trace.put("apples", to: "a")
        trace.run(.seconds(10))
        trace.skip()
        try trace.start("c")
        trace.run(.seconds(10))
        try trace.expect(
            matches: "hint-delivery",
            """
            The owner c was dead during a write, and a has a hint for it. Once c is back, a sends it the object. The
            hint is deleted only after c has the object on disk.
            """)
    }

    @Test func `a get`() throws {
        let trace = try KeyTrace(nodes: 4)
        trace.put("apples", to: "a")
        trace.run(.seconds(1))
        trace.skip()
        trace.get(from: "d")
        trace.run(.seconds(1))
        try trace.expect(
            matches: "get",
            """
            A client reads through d, which does not own the key. Two answers are enough, so d asks only the first two
            owners, a and b. Both have the same copy, so there is nothing to repair.
            """)
    }

    @Test func `a get by hash`() throws {
        let trace = try KeyTrace(nodes: 3)
        trace.put("apples", to: "a")
        trace.run(.seconds(1))
        trace.skip()
        trace.get(from: "b")
        trace.run(.seconds(1))
        try trace.expect(
            matches: "get-by-hash",
            """
            A client reads through the owner b. So b reads its own copy, and sends only the hash of that to a. The index
            of a has the same hash, so a neither reads nor sends its copy.
            """)
    }

    @Test func `a get that repairs`() throws {
        let trace = try KeyTrace(nodes: 4)
        trace.put("apples", to: "a")
        trace.run(.seconds(1))
        trace.cluster.partition([trace.host("a")], from: [trace.host("b"), trace.host("c")])
        trace.put("pears", to: "a", RequestOptions(write: .one, sloppy: false))
        trace.skip()
        trace.get(from: "d")
        trace.run(.milliseconds(10))
        try trace.expect(
            matches: "read-repair",
            """
            Only a has the last write. A get asks a and b, and merges their copies. All owners answer, so it sends the
            result to those that lack it, and replies once two have it.
            """)
    }

    @Test func `a strict get that writes back`() throws {
        let trace = try KeyTrace(nodes: 4)
        trace.put("apples", to: "a")
        trace.run(.seconds(1))
        trace.skip()
        trace.add("a", "loses its connections to b and c")
        trace.cluster.partition([trace.host("a")], from: [trace.host("b"), trace.host("c")])
        trace.put("pears", to: "a", RequestOptions(write: .one))
        trace.get(from: "d", RequestOptions(sloppy: false))
        trace.run(.milliseconds(10))
        try trace.expect(
            matches: "strict-get",
            """
            Only a has the last write, because its messages do not reach the other owners. A strict get asks a and b.
            Before the client gets the value, b has to store it too. Otherwise a later get could ask b and c, and return
            the older value.
            """)
    }

    @Test func `the repair of one key`() throws {
        let trace = try KeyTrace(nodes: 2)
        trace.crash("b")
        trace.run(.seconds(5))
        trace.put("apples", to: "a", RequestOptions(write: .one))
        trace.run(.seconds(10))
        let a = try #require(trace.cluster.hosts[trace.host("a")].node)
        for hint in try a.reader.hints(for: trace.cluster.hosts[trace.host("b")].id, from: 0, limit: 1).hints {
            _ = a.store.prepare(
                .dropHint(recipient: hint.recipient, token: hint.token, key: hint.key, sequence: hint.sequence), wall: 0
            )
        }
        try a.store.commit()
        try trace.start("b")
        trace.run(.seconds(10))
        trace.skip()
        trace.cluster.hosts[trace.host("b")].node?.inbox.emit(.control(.transfer(.directed(.compare))))
        trace.run(.seconds(5))
        try trace.expect(
            matches: "repair",
            """
            The owner b has missed a write, and the hint for it was lost. Digests show b which partition differs, and
            cells which entry. Each time, b looks again a moment later, because the write could still be in flight. Then
            it fetches the object.
            """)
    }

    @Test func `the reaping of a tombstone`() throws {
        let trace = try KeyTrace(nodes: 4)
        trace.put("apples", to: "a")
        trace.run(.seconds(1))
        trace.skip()
        trace.delete(at: "a")
        trace.run(.seconds(5))
        trace.reap(at: "a")
        try trace.expect(
            matches: "reaping",
            """
            A client deletes the key. Its first owner a makes sure that the other owners b and c have the tombstone, and that
            the fourth member d has no copy. Then all members advance by four generations, so that they reject any older
            copy that is still under way. Only then is the tombstone dropped. The phases are: baseline, confirm, measure,
            advance (four times), confirm again, and drop. The requests of a to itself need no message, and are left out.
            """)
    }

    @Test func `a node that joins`() throws {
        let trace = try KeyTrace(nodes: 3, seed: 2)
        trace.put("apples", to: "a")
        trace.run(.seconds(1))
        trace.skip()
        try trace.join("d")
        trace.run(.seconds(30))
        try trace.expect(
            matches: "join",
            """
            The new node d becomes an owner of the key in place of c. It copies the partition in bulk from one holder, pulls
            what it lacks from all three, and only then becomes a holder itself. After that, c gives up the partition. It
            deletes its copy once all owners have the same. Its second comparison reaches the owners before its new record,
            so they reject it once. The exchanges of memberships are left out: a line "ring" shows their result.
            """)
    }

    @Test func `a member that leaves`() throws {
        let trace = try KeyTrace(nodes: 4)
        trace.put("apples", to: "a")
        trace.run(.seconds(1))
        trace.skip()
        try trace.leave("c", through: "a")
        trace.run(.seconds(30))
        try trace.expect(
            matches: "leave",
            """
            The owner c is told to leave. The partition moves to d as after a join, and c holds it until d has it. Once c
            has nothing left, it changes its own state. It reports its departure when others know of that.
            """)
    }

    @Test func `a member that is removed`() throws {
        let trace = try KeyTrace(nodes: 4)
        trace.put("apples", to: "a")
        trace.run(.seconds(1))
        trace.skip()
        trace.crash("c")
        trace.run(.seconds(5))
        try trace.remove("c", through: "a")
        trace.run(.seconds(30))
        try trace.expect(
            matches: "removal",
            """
            The owner c is dead, and will not return. A dead member keeps its partitions until an operator removes it.
            Then d becomes an owner in its place, and pulls the partition from the remaining holders.
            """)
    }

    @Test func `a node whose disk was rolled back`() throws {
        let trace = try KeyTrace(nodes: 3)
        trace.put("apples", to: "a")
        trace.run(.seconds(5))
        let host = trace.host("a")
        try trace.cluster.stop(host)
        let image = trace.cluster.hosts[host].fileSystem.image()
        try trace.start("a")
        trace.cluster.rest()
        trace.put("pears", to: "a")
        trace.cluster.rest()
        trace.skip()
        trace.crash("a")
        trace.add("a", "gets a backup of its disk, from before the last write")
        trace.cluster.hosts[host].fileSystem = image
        trace.run(.seconds(5))
        try trace.start("a")
        trace.run(.seconds(10))
        trace.put("plums", to: "a")
        trace.run(.seconds(1))
        try trace.expect(
            matches: "rollback",
            """
            The disk of a is replaced with a backup, so a has forgotten the dot of its last write. If it issued that dot
            again, one of the two writes would be lost. Its peers have a newer version of its record than the backup,
            which shows what has happened. So a takes a new actor for its dots, and pulls its partitions again.
            """)
    }

    @Test func `a coordinator that does not respond`() throws {
        let trace = try KeyTrace(nodes: 4)
        trace.put("apples", to: "d")
        trace.run(.seconds(1))
        trace.skip()
        trace.freeze("a")
        trace.put("pears", to: "d")
        trace.run(.milliseconds(50))
        trace.unfreeze("a")
        trace.run(.seconds(1))
        trace.put("plums", to: "d")
        trace.run(.seconds(1))
        try trace.expect(
            matches: "silent-coordinator",
            """
            Before d forwards a write, it asks the coordinator for its time. There is no response from a, so d sends the
            write to b instead. As a has never received it, the write cannot get two dots. Once a has responded, it
            coordinates the next write again.
            """)
    }

    @Test func `a coordinator that stops responding after a write was sent to it`() throws {
        let trace = try KeyTrace(nodes: 4)
        trace.put("apples", to: "d")
        trace.skip()
        trace.freeze("a")
        trace.put("pears", to: "d")
        trace.run(.milliseconds(50))
        trace.unfreeze("a")
        trace.run(.seconds(1))
        try trace.expect(
            matches: "lease",
            """
            As a has responded just now, d sends it the next write without asking for its time. When a does not respond,
            it may have applied the write, so no other node can coordinate it. But the write has a lease. Once that has
            ended, a can only reject the write, and d tells the client that the outcome is unknown.
            """)
    }

    @Test func `a blocked move, and the push that wakes it`() throws {
        let trace = GroupTrace()
        trace.send("BLMOVE jobs active LEFT RIGHT 60", of: "worker", to: 1)
        trace.send("RPUSH jobs mail", of: "producer", to: 2)
        try trace.expect(
            matches: "blmove",
            """
            A worker at b waits for a job in a database that a runs. Before its first write, each node gets a session in
            the head. The wait itself writes nothing. The push wakes the move, and both take effect with one swap.
            """)
    }

    @Test func `a put of an item with a global index`() throws {
        let trace = GroupTrace()
        let index = IndexSchema(
            name: "i", key: KeySchema(partition: KeyAttribute("colour", .string)), isGlobal: true, projected: nil)
        let schema = TableSchema(
            name: "fruit", key: KeySchema(partition: KeyAttribute("name", .string)), indexes: [index])
        trace.send(.edit("fruit") { _ in Table(schema) }, as: "CreateTable")
        let put = ItemChange(
            .put, Item(["name": .string(ByteBuffer(string: "apple")), "colour": .string(ByteBuffer(string: "red"))]))
        let address = ItemAddress(table: 0, key: try put.key(in: schema))
        trace.lines = []
        trace.send(
            .perform(tables: ["fruit"]) { _ in [.write([(address, put)], name: nil)] },
            as: "PutItem {name: apple, colour: red}")
        try trace.expect(
            matches: "indexed-put",
            """
            An item and its entry in a global index are in different shards, so c coordinates a transaction. Each shard
            gets an intent, and that of the item also the record. The client has its reply once the record is decided.
            The second shard resolves its intent with its next commit. A reader that meets it before asks the record.
            """)
    }
}
