package org.steelworks.core.job;

/** Marks the job scheduler's requests and replies that may cross nodes. They are serialized with Jackson CBOR. */
public interface JobMessage {}
