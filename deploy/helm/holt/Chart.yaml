apiVersion: v2
name: holt
description: A replicated, durable store for Redis clients
version: 0.22.0
appVersion: 0.22.0
kubeVersion: ">=1.25.0-0"
