package org.steelworks.ops.platform.health;

/** What nodes tell the status boards of other nodes; bound to Jackson CBOR. */
public interface StatusMessage {}
