package org.steelworks.ops.remote.s3;

import java.time.Instant;
import org.steelworks.core.s3.S3Url;

/** One version of an object. The {@code etag} changes with its content. */
public record S3Object(S3Url url, long bytes, String etag, Instant modified) {}
