package org.steelworks.ops.platform.health;

/** A message to another node's status board, serialized with Jackson CBOR. */
public interface StatusMessage {}
