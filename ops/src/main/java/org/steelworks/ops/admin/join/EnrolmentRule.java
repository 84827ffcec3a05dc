package org.steelworks.ops.admin.join;

import java.time.Instant;
import java.util.Set;

/** Decides whether an invitation lets a new machine enrol under a name. */
public final class EnrolmentRule {
    /** The regular expression for machine names. */
    public static final String NAME = "[a-z0-9-]{1,64}";

    private static final String NEW_INVITATION_HINT = ": make a new one with steel cert invite";

    private EnrolmentRule() {}

    /**
     * Returns why the machine may not enrol, or an empty string if it may.
     *
     * @param members the names of the cluster's members
     */
    static String refusal(Registry registry, Invitation.Terms terms, String name, Set<String> members, Instant now) {
        String invitation = "the invitation " + terms.id();
        if (registry.revokedInvitations().contains(terms.id())) {
            return invitation + " was revoked" + NEW_INVITATION_HINT;
        }
        if (now.isAfter(terms.expires())) {
            return invitation + " expired at " + terms.expires() + NEW_INVITATION_HINT;
        }
        Instant revokedAt = registry.revoked().times().get(name);
        if (revokedAt != null && !terms.made().isAfter(revokedAt)) {
            return name + " was revoked at " + revokedAt + ", and " + invitation + " is older than that"
                    + NEW_INVITATION_HINT;
        }
        if (registry.uses().getOrDefault(terms.id(), 0) >= terms.uses()) {
            return invitation + " is used up (--uses " + terms.uses() + ")" + NEW_INVITATION_HINT;
        }
        if (terms.reserved().contains(name)
                || registry.enrolled().containsKey(name)
                || registry.named().contains(name)
                || members.contains(name)) {
            return "the name " + name + " belongs to another machine: choose another with --name, or free it with"
                    + " steel cert revoke " + name + " and then make a new invitation";
        }
        return "";
    }
}
