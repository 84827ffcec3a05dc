package org.steelworks.ops.remote.s3;

import java.io.IOException;
import org.steelworks.core.s3.S3Url;

/** A request to S3 has failed, after any retries. The message names the URL, the cause and the remedy, and holds no credentials. */
public final class S3Failure extends IOException {
    /** The cause. */
    public enum Kind {
        /** The credentials are missing or wrong, or lack a permission. */
        DENIED,
        NO_BUCKET,
        NOT_FOUND,
        /** The object is not the expected version, or exists although it must not. */
        CHANGED,
        /** The network or the server has failed. The same request may succeed later. */
        UNREACHABLE,
        /** The server does not implement the operation, or one of its headers. */
        UNSUPPORTED,
        /** Any other error. It is not retryable. */
        REFUSED
    }

    private final Kind kind;

    S3Failure(Kind kind, S3Url url, String cause, String remedy) {
        super(url + ": " + cause + ". " + remedy);
        this.kind = kind;
    }

    static S3Failure changed(S3Url url) {
        return new S3Failure(
                Kind.CHANGED,
                url,
                "another writer changed the object while it was in use",
                "Wait until that writer has finished, and try again");
    }

    public Kind kind() {
        return kind;
    }
}
