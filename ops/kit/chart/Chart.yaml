apiVersion: v2
name: steelworks
description: A Steelworks cluster with one control node and disposable worker pods
version: 0.6.0-SNAPSHOT
appVersion: 0.6.0-SNAPSHOT
