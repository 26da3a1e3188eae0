apiVersion: v2
name: holt
description: A replicated, durable store for Redis clients
version: 0.23.2
appVersion: 0.23.2
kubeVersion: ">=1.25.0-0"
