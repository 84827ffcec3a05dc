apiVersion: v2
name: steelworks
description: A Steelworks cluster with one control node and disposable worker pods
version: 0.5.0
appVersion: 0.5.0
