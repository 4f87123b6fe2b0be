apiVersion: v2
name: troupe
description: The CSI driver of the Troupe file system, and optionally its servers
type: application
version: 0.4.0
appVersion: 0.4.0
kubeVersion: ">=1.29.0-0"
