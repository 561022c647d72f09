/// What `--help` prints at 100 columns.
let goldenHelp = """
    OVERVIEW: Run one node of a Toystore cluster: storage, gossip, RPC and HTTP in one process.

    Every setting but --config is also a key of the configuration file (--http-port is http-port), and
    each is an environment variable (TOYSTORE_HTTP_PORT). An option overrides the environment, which
    overrides the file. An unknown setting or an invalid value is rejected, with the place where it was
    found.

    The node prints a line that starts with “ready” once it serves, and logs to standard error. On
    SIGTERM or SIGINT it finishes the requests in flight and exits with 0. SIGHUP only makes it read
    its secret and certificates again.

    EXIT STATUS:
      0  stopped by SIGTERM, SIGINT or toystore leave
      1  the node could not start, or had to stop
      2  wrong usage or invalid configuration

    EXAMPLES:
      A cluster of one:
        toystore-node
      Three nodes on one host:
        toystore-node --host 127.0.0.1
        toystore-node --host 127.0.0.2 --seed 127.0.0.1
        toystore-node --host 127.0.0.3 --seed 127.0.0.1
      Two machines in a network in which you trust everybody:
        toystore-node --host 10.0.0.1 --insecure
        toystore-node --seed 10.0.0.1
      Check a configuration file without starting a node:
        toystore-node --config node.yaml --print-config

    USAGE: toystore-node [<options>]

    ADDRESSES:
      --host <host>           The address to listen on, which is also advertised to other nodes. With a
                              seed on another machine, the default is the address by which the node
                              reaches that. (default: 127.0.0.1)
      --advertise <host>      The address at which other nodes reach this one. (default: the host)
      --port <port>           The base port: TCP for RPC, UDP for gossip. (default: 7400)
      --http-port <port>      The port of HTTP; 0 disables it. (default: port + 1)
      --redis-port, --resp-port <port>
                              The port of the Redis protocol; 0 disables it. (default: port + 2)
      --redis-atomic-port <port>
                              The port that is one standalone Redis, for job queues. (default: none)
      --redis-sentinel-port <port>
                              The port of Redis Sentinel, for the atomic port. (default: none)
      --redis-sentinel-name <name>
                              The master's name at the Sentinel port. (default: mymaster)
      --redis-advertise, --resp-advertise <host:port>
                              The only address that clients of Redis Cluster are given, behind a port
                              mapping or a proxy. (default: none)
      --seed <host[:port]>    A member of the cluster to join; may be repeated. Without one, the node
                              creates a cluster.
      --expect <number>       The number of new nodes that create a cluster together, if no seed
                              belongs to one. (default: none)

    CLUSTER:
      --name <name>           The node's name, unique in its cluster. (default: <advertise>-<port>)
      --zone <name>           What fails together with the node, such as a rack; replicas are placed in
                              different zones.
      --weight <number>       The node's share of the data, relative to other members. (default: 100)
      --join <auto|manual>    Whether a joining node gets its share of the data at once, or waits until
                              an operator admits it. (default: auto)
      --replace <name>        The member whose place a joining node takes, by name or ID. If that one
                              has failed, it is removed. (default: none)
      --cluster <name>        The cluster's name. Nodes with another one are rejected. (default:
                              toystore)
      --partitions <number>   The number of partitions of a new cluster, a power of two. It cannot be
                              changed later. (default: 1024, or as in the cluster that the node joins)
      --replicas <number>     The number of replicas of each value in a new cluster. It cannot be
                              changed later. (default: 3, or as in the cluster that the node joins)
      --hash <murmur3|md5>    The hash function that maps keys to partitions in a new cluster. It
                              cannot be changed later. (default: murmur3, or as in the cluster that the
                              node joins)
      --evict-after <duration|never>
                              Removes a member for good that has been down for this long, if enough
                              copies and zones remain. (default: never)

    STORAGE:
      --data-dir, --data <directory>
                              The directory of the data and of the node's identity. (default:
                              toystore-data/<host>-<port>)
      --engine <log|memory>   The storage engine. With memory, all data is lost when the node stops.
                              (default: log)
      --durability <sync|interval|none>
                              Whether a write is synced to disk before it is acknowledged, within a
                              second, or once 2 MiB are unsynced. (default: sync)
      --disk-reserve <size>   Disk space that new values leave free, so that deletes still work on a
                              full node. (default: 1/32 of the disk, from 4MiB to 256MiB)
      --when-full <refuse|expire-early>
                              Whether a node that is short of disk or memory first deletes values that
                              have an expiry. (default: refuse)
      --accept-loss <on|off>  Whether to give up records that were lost with damaged files. Their keys
                              then count as absent. (default: off)
      --hint-limit <number>   The number of hints for single keys. Beyond it, a hint stands for a whole
                              partition. (default: 1000000)
      --transfer-rate <size|unlimited>
                              The maximum bytes per second for each of these: pulling partitions,
                              handing them off, hints, repairs. (default: unlimited)
      --transfer-floor <size> The minimum bytes per second for transfers at a busy node. Above it, they
                              get a quarter of the time. (default: 2MiB)
      --compare-every <duration>
                              The time within which the node compares its copies with every other
                              owner, and repairs them. (default: 1m)
      --scrub-every <duration>
                              The time within which the node reads all of its data to find damage.
                              (default: 7d)
      --reap-every <duration> The time between two rounds in which the node frees the space of deleted
                              and expired keys. (default: 20s)
      --feed-history <duration>
                              How long a feed may pause. While feeds are read, the space of deleted
                              keys is freed that much later. (default: 15m)
      --trust-disk-after <duration|never>
                              How long a node that has started waits for a member that is down, before
                              it votes in atomic operations. (default: 10s)
      --archive <place>       The shared folder or s3://BUCKET/PREFIX in which the cluster keeps its
                              restore points. (default: none)
      --archive-every <duration>
                              The time between two restore points. (default: 10s)
      --archive-keep <duration>
                              How far back the archive can restore. (default: 7d)
      --archive-key-file <file>
                              The key that encrypts the archive, from toystore secret FILE. (default:
                              none)

    REQUESTS:
      --read <number|quorum|local|all|one>
                              R: how many replicas answer a read, unless the request sets it; local is
                              a majority of those in this node's zone. (default: quorum)
      --write <number|quorum|local|all|one>
                              W: how many replicas store a write before it is acknowledged, unless the
                              request sets it. (default: quorum)
      --hedging <on|off>      Whether a read first asks only as many replicas as it needs, and more if
                              those are slow. (default: on)
      --timeout <duration>    The time limit of requests that do not set their own, such as 500ms or
                              5s. (default: 5s)
      --max-value-size <size> The maximum size of a value, such as 4096, 512KiB or 1MiB. (default: 1MiB)
      --redis-strict <on|off> Whether every write of a Redis client is atomic, and every read strict.
                              (default: off)
      --redis-multi <atomic|per-key>
                              Whether MULTI and MSET are atomic and have one key, or may have several
                              and are atomic per key. (default: atomic)
      --redis-outage <codes|reconnect>
                              How commands fail at the atomic port in an outage: with explicit codes,
                              or so that clients retry. (default: codes)
      --redis-flush <numbered|all>
                              Which databases Redis clients may flush: 1 to 15, or also 0, which has
                              the keys of other clients. (default: numbered)
      --script-time-limit <duration>
                              The processor time of a script or a transaction of a Redis client. Keep
                              it below the timeout. (default: 2s)
      --redis-atomic-value-size <size|auto>
                              The maximum size of a value at the atomic port, in place of
                              max-value-size. (default: auto)
      --redis-atomic-time-limit <duration>
                              The processor time of a command at the atomic port, in place of
                              script-time-limit. (default: 1m)
      --invocation-ids <trust|ignore>
                              Whether the invocation ID of an AWS SDK makes a retried write count once.
                              (default: trust)
      --table-shards <number> The number of shards that all tables share. The first table fixes it.
                              (default: 64)
      --disks-are-encrypted <on|off>
                              Declares that you have encrypted the data's disk, so that tables may ask
                              for encryption. (default: off)
      --allow-origin <url>    An origin whose web pages may use the node, such as https://example.org;
                              may be repeated.
      --allow-host <name>     Another host name by which HTTP requests may address the node; may be
                              repeated.

    SECURITY:
      --secret-file <file>    The cluster's secret, from toystore secret FILE. It turns on TLS, sealed
                              gossip and tokens. (default: none)
      --insecure              Lets a node without a secret serve other machines. Anybody who reaches it
                              can read and delete all data.
      --keep-plaintext        Keeps a node that gets a secret open to everybody, until toystore
                              security require.
      --tls-cert <file>       A certificate of your own for clients, with its chain, in PEM. (default:
                              derived from the secret)
      --tls-key <file>        The private key of that certificate. (default: none)
      --tls-ca <file>         The CA of that certificate. The node does not use one that it has not
                              signed. (default: none)
      --tls-min-version <1.2|1.3>
                              The oldest version of TLS for clients of HTTP and Redis. The base port
                              always needs 1.3. (default: 1.3)

    OPTIONS:
      --config <file>         A YAML file of settings. Its keys are the options without the leading
                              dashes.
      --event-loops <number>  The number of threads that serve requests. (default: one fewer than the
                              usable cores)
      --memory-limit <size>   The memory that the node may use. Near it, new keys are refused.
                              (default: that of the cgroup, of ulimit, or of the machine)
      --log-level <trace|debug|info|notice|warning|error|critical>
                              The lowest level of messages that are logged. (default: info)
      --log-format <text|json>
                              The format of the log, and of the line “ready”. (default: text)
      --trace <off|requested|fraction>
                              Which requests are traced: none, those with a sampled traceparent, or
                              also a fraction of the others. (default: requested)
      --trace-limit <number>  The most requests of clients that the node traces in one second.
                              (default: 10)
      --otlp-endpoint <url>   The OpenTelemetry collector that gets the spans over HTTP. Without one,
                              they are logged. (default: none)
      --print-config          Print the effective configuration as YAML, and exit.
      --version               Show the version.
      -h, --help              Show help information.

    """
