# The namespace and the volume of one bank's node. See docs/guides/kubernetes.md.
apiVersion: v1
kind: Namespace
metadata:
  name: concordat
  labels:
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/warn: restricted
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: bank
  namespace: concordat
spec:
  # CONCORDAT_EXCLUSIVE_VOLUME relies on this mode, and on a storage class of block devices.
  accessModes: [ReadWriteOncePod]
  resources:
    requests:
      storage: 20Gi
