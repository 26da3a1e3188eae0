apiVersion: v2
name: holt
description: A replicated, durable store for Redis clients
version: 0.14.2
appVersion: 0.14.2
kubeVersion: ">=1.25.0-0"
