# The password of the bank's keystore. Fill it in, or let your secret manager supply this Secret.
apiVersion: v1
kind: Secret
metadata:
  name: password
  namespace: concordat
stringData:
  password: ""
