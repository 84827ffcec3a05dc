package org.steelworks.ops.node.http;

import java.util.Locale;

/** A token's permission level. Each role includes the preceding ones. */
public enum Role {
    /** Read everything except training data and workers' logs. */
    VIEWER,
    /** Submit jobs, and stop, resume, scale and delete them. */
    SUBMITTER,
    /** Change jobs, their data and worker processes. */
    OPERATOR,
    /** Make and revoke tokens, and read workers' logs. */
    ADMIN;

    /** Whether this role has all permissions of {@code required}. */
    public boolean includes(Role required) {
        return compareTo(required) >= 0;
    }

    /** The role's name in files and responses. */
    public String key() {
        return name().toLowerCase(Locale.ROOT);
    }
}
