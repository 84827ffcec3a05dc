package org.steelworks.ops.admin.join;

import java.time.Instant;
import java.util.Set;

/** Decides whether an invitation lets a new machine enrol under a name. */
public final class EnrolmentRule {
    /** The regular expression for machine names. */
    public static final String NAME = "[a-z0-9-]{1,64}";

    private static final String NEW_ONE = ": make a new one with steel cert invite";

    private EnrolmentRule() {}

    /**
     * Returns why the machine may not enrol, or an empty string if it may.
     *
     * @param members the names of the cluster's members
     */
    static String refusal(Registry registry, Invitation.Terms terms, String name, Set<String> members, Instant now) {
        String invitation = "the invitation " + terms.id();
        if (registry.revokedInvitations().contains(terms.id())) {
            return invitation + " was revoked" + NEW_ONE;
        }
        if (now.isAfter(terms.expires())) {
            return invitation + " expired at " + terms.expires() + NEW_ONE;
        }
        Instant revoked = registry.revoked().times().get(name);
        if (revoked != null && !terms.made().isAfter(revoked)) {
            return name + " was revoked at " + revoked + ", and " + invitation + " is older than that" + NEW_ONE;
        }
        if (registry.uses().getOrDefault(terms.id(), 0) >= terms.uses()) {
            return invitation + " is used up (--uses " + terms.uses() + ")" + NEW_ONE;
        }
        if (terms.reserved().contains(name)
                || registry.enrolled().containsKey(name)
                || registry.named().contains(name)
                || members.contains(name)) {
            return "the name " + name + " belongs to another machine: choose another with --name, or free it with"
                    + " steel cert revoke " + name;
        }
        return "";
    }
}
