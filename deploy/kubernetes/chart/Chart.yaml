apiVersion: v2
name: stratalog
description: A Kafka-compatible distributed commit log
type: application
version: 0.7.0
appVersion: 0.7.0
# Brokers take their ids from the label apps.kubernetes.io/pod-index.
kubeVersion: ">=1.28.0-0"
