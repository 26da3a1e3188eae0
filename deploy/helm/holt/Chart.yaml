apiVersion: v2
name: holt
description: A replicated, durable store for Redis clients
version: 0.24.0
appVersion: 0.24.0
kubeVersion: ">=1.25.0-0"
