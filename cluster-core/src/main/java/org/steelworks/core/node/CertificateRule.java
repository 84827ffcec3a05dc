package org.steelworks.core.node;

import java.util.List;
import java.util.Set;

/** Decides whether a certificate allows the name and roles with which a node asks to join. */
public final class CertificateRule {
    /** The roles that an invitation can grant. */
    public static final Set<String> WORKER_ROLES = Set.of("gpu", "data");

    private CertificateRule() {}

    /** Returns why the certificate does not allow the name or roles, or an empty string if it does. */
    static String rejectionReason(MachineCertificate certificate, String name, List<String> roles) {
        if (!certificate.enrolled()) {
            return "";
        }
        if (!certificate.name().equals(name)) {
            return "it claims the name " + name + ", but it enrolled as " + certificate.name()
                    + ": start it under that name";
        }
        return roles.stream()
                .filter(role ->
                        !WORKER_ROLES.contains(role) || !certificate.roles().contains(role))
                .findFirst()
                .map(role -> "it claims the role " + role + ", which its invitation did not grant: start it with steel"
                        + " node --join and the invitation")
                .orElse("");
    }
}
