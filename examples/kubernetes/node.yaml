# One bank's node, on a volume that has been set up. See docs/guides/kubernetes.md.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: node
  namespace: concordat
spec:
  # A bank has one node. A second copy could sign conflicting messages.
  replicas: 1
  serviceName: monitoring
  # With the default policy, a pod that is not ready would block its own update, also while other banks are down.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: concordat }
  template:
    metadata:
      labels: { app.kubernetes.io/name: concordat }
    spec:
      automountServiceAccountToken: false
      # This must exceed stopMs.
      terminationGracePeriodSeconds: 90
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        # The group lets the node write to a new volume, and read the Secret.
        fsGroup: 1000
        # The default policy would open the keystore to that group at every start, and the node would refuse it.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: node
          # Build it from examples/node/Containerfile.
          image: registry.example.com/concordat:VERSION
          args: [node, --config, /bank/node/node.json]
          env:
            # The volume is attached to one machine at a time, so the node may take over the lock of a failed one.
            - { name: CONCORDAT_EXCLUSIVE_VOLUME, value: "true" }
            - { name: CONCORDAT_CACHE, value: /tmp/concordat }
          ports:
            - { name: banks, containerPort: 7400 }
            - { name: http, containerPort: 8470 }
          # The limits are generous, because a node answers late while it computes on a large table.
          startupProbe:
            httpGet: { path: /health, port: http }
            timeoutSeconds: 10
            failureThreshold: 60
          livenessProbe:
            httpGet: { path: /health, port: http }
            timeoutSeconds: 10
            periodSeconds: 30
            failureThreshold: 20
          readinessProbe:
            httpGet: { path: /ready, port: http }
            timeoutSeconds: 10
          resources:
            requests: { cpu: "1", memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: bank, mountPath: /bank }
            - { name: password, mountPath: /secrets, readOnly: true }
            - { name: exports, mountPath: /exports, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: bank
          persistentVolumeClaim: { claimName: bank }
        - name: password
          # The default mode, 0644, lets every user read the password, and the node would refuse it.
          secret: { secretName: password, defaultMode: 0440 }
        # The volume to which your export job writes. A node that reads a database does not need it.
        - name: exports
          persistentVolumeClaim: { claimName: exports, readOnly: true }
        - name: tmp
          emptyDir: {}
---
# The address of this bank in consortium.json.
apiVersion: v1
kind: Service
metadata:
  name: banks
  namespace: concordat
spec:
  type: LoadBalancer
  # The node becomes ready only after other banks have connected.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: concordat }
  ports:
    - { name: banks, port: 7400, targetPort: banks }
---
# The metrics, for Prometheus within the cluster.
apiVersion: v1
kind: Service
metadata:
  name: monitoring
  namespace: concordat
spec:
  clusterIP: None
  # The metrics matter most while the node is not ready.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: concordat }
  ports:
    - { name: http, port: 8470, targetPort: http }
