# A pod for the commands that run while the node is stopped, such as its setup. It has the node's user and mounts,
# which node.yaml explains. Only one of the two pods can have the volume at a time.
apiVersion: v1
kind: Pod
metadata:
  name: maintenance
  namespace: concordat
spec:
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 1
  securityContext:
    runAsNonRoot: true
    runAsUser: 1000
    runAsGroup: 1000
    fsGroup: 1000
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: { type: RuntimeDefault }
  containers:
    - name: maintenance
      image: registry.example.com/concordat:VERSION
      command: [sleep, infinity]
      env:
        - { name: CONCORDAT_EXCLUSIVE_VOLUME, value: "true" }
        - { name: CONCORDAT_CACHE, value: /tmp/concordat }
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
      secret: { secretName: password, defaultMode: 0440 }
    - name: exports
      persistentVolumeClaim: { claimName: exports, readOnly: true }
    - name: tmp
      emptyDir: {}
