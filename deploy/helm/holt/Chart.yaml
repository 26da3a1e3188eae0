apiVersion: v2
name: holt
description: A replicated, durable store for Redis clients
version: 0.21.1
appVersion: 0.21.1
kubeVersion: ">=1.25.0-0"
