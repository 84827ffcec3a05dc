package org.steelworks.ops.admin.join;

import java.time.Instant;
import java.util.Set;
import org.steelworks.core.node.MachineCertificate;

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
        Registry.Machine owner = registry.enrolled().get(name);
        if (owner != null && owner.ephemeral()) {
            return "the name " + name + " belongs to another machine until that one has been away for "
                    + owner.dismissAfterSeconds() + " s: try again then, or choose another with --name";
        }
        if (registry.usesOf(terms.id()) >= terms.uses()) {
            return invitation + " is used up (--uses " + terms.uses() + ")"
                    + (terms.ephemeral()
                            ? " until a machine has been away for " + terms.dismissAfterSeconds() + " s"
                            : "")
                    + NEW_INVITATION_HINT;
        }
        if (terms.reserved().contains(name)
                || owner != null
                || registry.named().contains(name)
                || members.contains(name)) {
            return "the name " + name + " belongs to another machine: choose another with --name, or free it with"
                    + " steel cert revoke " + name + " and then make a new invitation";
        }
        return "";
    }

    /** Returns why a dismissed machine may not use its certificate again, or an empty string if it may. */
    static String readmissionRefusal(
            Registry registry, Invitation.Terms terms, MachineCertificate certificate, Instant now) {
        String revocation = registry.revoked().rejectionReason(certificate);
        if (!revocation.isEmpty()) {
            return revocation;
        }
        if (!terms.ephemeral() || !terms.roles().containsAll(certificate.roles())) {
            return "the invitation " + terms.id() + " does not grant what the machine's certificate has: start the node"
                    + " again";
        }
        // The machine itself may still be a member, if the database was restored.
        return refusal(registry, terms, certificate.name(), Set.of(), now);
    }
}
