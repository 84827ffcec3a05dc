package org.steelworks.ops.node.http;

import java.util.Locale;

/** A token's permission level. Each role includes the preceding ones. */
public enum Role {
    /** Read everything. */
    VIEWER,
    /** Submit jobs. */
    SUBMITTER,
    /** Change jobs, their data and worker processes. */
    OPERATOR,
    /** Make and revoke tokens. */
    ADMIN;

    /** Whether this role has all permissions of {@code needed}. */
    public boolean covers(Role needed) {
        return compareTo(needed) >= 0;
    }

    /** The role's name in files and responses. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }
}
