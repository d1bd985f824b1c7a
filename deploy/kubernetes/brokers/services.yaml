# Gives each broker a DNS name at which peers and clients reach it: stratalog-0.stratalog-brokers, ...
apiVersion: v1
kind: Service
metadata:
  name: stratalog-brokers
  labels: { app.kubernetes.io/name: stratalog, app.kubernetes.io/component: brokers }
spec:
  clusterIP: None
  # Brokers must find each other before any of them is ready.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: stratalog }
  ports:
    - { name: client, port: 9400, targetPort: client }
    - { name: peer, port: 9500, targetPort: peer }
---
# The bootstrap address for clients. They then connect to each broker at its advertised address.
apiVersion: v1
kind: Service
metadata:
  name: stratalog
  labels: { app.kubernetes.io/name: stratalog }
spec:
  selector: { app.kubernetes.io/name: stratalog }
  ports:
    - { name: client, port: 9400, targetPort: client }
