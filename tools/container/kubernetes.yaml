# A cluster of three nodes. README.md in this folder says how to use and scale it. Create its secret first:
#
#   toystore secret secret
#   kubectl create secret generic toystore --from-file=secret
apiVersion: v1
kind: Service
metadata:
  name: toystore-peers
spec:
  clusterIP: None
  # Nodes have to find each other before they are ready, and while they leave.
  publishNotReadyAddresses: true
  selector: {app: toystore}
---
apiVersion: v1
kind: Service
metadata:
  name: toystore
spec:
  selector: {app: toystore}
  ports:
    - {name: rpc, port: 7400}
    - {name: http, port: 7401}
    - {name: redis, port: 7402}
    - {name: redis-atomic, port: 7403}
    - {name: redis-sentinel, port: 7404}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: toystore
---
# The preStop hook may read how many pods should run, and nothing else.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: toystore
rules:
  - {apiGroups: [apps], resources: [statefulsets/scale], resourceNames: [toystore], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: toystore
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: toystore}
subjects:
  - {kind: ServiceAccount, name: toystore}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: toystore
spec:
  serviceName: toystore-peers
  # Begin with as many as TOYSTORE_EXPECT, and scale up once they are ready.
  replicas: 3
  # The first nodes create the cluster together, so none is ready before all have started.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: toystore}
  template:
    metadata:
      labels: {app: toystore}
    spec:
      serviceAccountName: toystore
      # Otherwise the service would set TOYSTORE_PORT.
      enableServiceLinks: false
      # The time that a node has to hand over its data. A restart takes seconds.
      terminationGracePeriodSeconds: 3600
      securityContext:
        runAsNonRoot: true
        fsGroup: 7400
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: toystore}
      containers:
        - name: node
          image: registry.example.org/toystore:latest
          env:
            - name: TOYSTORE_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            # A pod that has lost its volume takes its predecessor's place, instead of becoming one more member.
            - {name: TOYSTORE_REPLACE, value: "$(TOYSTORE_NAME)"}
            # Not the pod's name in DNS: for some seconds after a restart, that has the address of its predecessor.
            - name: TOYSTORE_ADVERTISE
              valueFrom:
                fieldRef: {fieldPath: status.podIP}
            - name: TOYSTORE_SEED
              value: toystore-0.toystore-peers,toystore-1.toystore-peers,toystore-2.toystore-peers
            - {name: TOYSTORE_EXPECT, value: "3"}
            # The root of a volume may have other content, such as lost+found.
            - {name: TOYSTORE_DATA_DIR, value: /var/lib/toystore/node}
            - {name: TOYSTORE_SECRET_FILE, value: /etc/toystore/secret}
            - name: NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            # The names by which clients address the service and the pod. The node's certificate has them too. Your
            # cluster's domain may differ.
            - name: TOYSTORE_ALLOW_HOST
              value: >-
                toystore,
                toystore.$(NAMESPACE),
                toystore.$(NAMESPACE).svc,
                toystore.$(NAMESPACE).svc.cluster.local,
                $(TOYSTORE_NAME).toystore-peers,
                $(TOYSTORE_NAME).toystore-peers.$(NAMESPACE),
                $(TOYSTORE_NAME).toystore-peers.$(NAMESPACE).svc,
                $(TOYSTORE_NAME).toystore-peers.$(NAMESPACE).svc.cluster.local
            - {name: TOYSTORE_LOG_FORMAT, value: json}
            # Job queues retry in an outage, as they do with Redis.
            - {name: TOYSTORE_REDIS_OUTAGE, value: reconnect}
          # The node sizes itself by the limit on its memory. The Operator's Guide says how much your keys need.
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 2Gi}
          # There is no liveness probe: HTTP opens only after the node has found its seeds and read its log.
          # /readyz needs neither TLS nor a login.
          readinessProbe:
            httpGet: {path: /readyz, port: 7401}
          lifecycle:
            preStop:
              exec:
                command: [/usr/local/lib/toystore/pre-stop, toystore]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/toystore}
            # Without subPath, with which Kubernetes would never update the file, and a rotation would not arrive.
            - {name: secret, mountPath: /etc/toystore, readOnly: true}
            # toystore import redis://… keeps the snapshot here.
            - {name: temporary, mountPath: /var/tmp}
      volumes:
        - {name: temporary, emptyDir: {}}
        - name: secret
          # The node reads it through fsGroup.
          secret: {secretName: toystore, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: toystore
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: toystore}
