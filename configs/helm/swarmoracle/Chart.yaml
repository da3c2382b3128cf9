apiVersion: v2
name: swarmoracle
description: A secure SwarmOracle cluster. Its values come from `swarmoracle cluster plan --helm NAME`.
type: application
version: 0.11.0
appVersion: 0.11.0
kubeVersion: ">=1.27.0-0"
