# Adds writers for the topics' Iceberg tables: kubectl apply --kustomize deploy/kubernetes/tables
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../brokers
  - writers.yaml
images:
  # The same image as in ../brokers.
  - name: stratalog
    newName: stratalog
    newTag: latest
