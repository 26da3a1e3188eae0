apiVersion: v2
name: holt
description: A replicated, durable store for Redis clients
version: 0.14.3
appVersion: 0.14.3
kubeVersion: ">=1.25.0-0"
