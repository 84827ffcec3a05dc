package org.steelworks.core.node;

import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.security.auth.x500.X500Principal;

/**
 * The machine identity in a certificate.
 *
 * @param name the common name
 * @param issued the time of issue, by the issuer's clock
 * @param enrolled whether an enrolment authority signed it. Such a certificate is valid for one name and for worker
 *     roles only
 * @param roles the subject's organizational units, which are the roles of an enrolled machine
 * @param ephemeralNumber the subject's UID, which is an ephemeral machine's number in {@link Dismissals}. Otherwise 0
 */
public record MachineCertificate(
        String name, Instant issued, boolean enrolled, Set<String> roles, long ephemeralNumber) {
    /**
     * The organizational unit that marks an enrolment CA. The root CA signs this field, so the enrolment CA cannot omit
     * it.
     */
    public static final String ENROLMENT_UNIT = "steelworks enrolment";

    /** How far a certificate's {@code notBefore} is backdated, to tolerate clock skew. */
    public static final Duration CLOCK_SKEW_MARGIN = Duration.ofDays(1);

    public static MachineCertificate of(X509Certificate certificate) {
        return new MachineCertificate(
                String.join(",", attributeValues(certificate.getSubjectX500Principal(), "CN")),
                certificate.getNotBefore().toInstant().plus(CLOCK_SKEW_MARGIN),
                attributeValues(certificate.getIssuerX500Principal(), "OU").contains(ENROLMENT_UNIT),
                Set.copyOf(attributeValues(certificate.getSubjectX500Principal(), "OU")),
                attributeValues(certificate.getSubjectX500Principal(), "UID").stream()
                        .filter(value -> value.matches("[0-9]{1,18}"))
                        .mapToLong(Long::parseLong)
                        .findFirst()
                        .orElse(0));
    }

    /** Whether the machine enrolled with an ephemeral invitation. */
    public boolean ephemeral() {
        return enrolled && ephemeralNumber != 0;
    }

    /** Returns the peer's identity, or empty if it presented no certificate. */
    public static Optional<MachineCertificate> ofPeer(SSLSession session) {
        try {
            return Optional.of(of((X509Certificate) session.getPeerCertificates()[0]));
        } catch (SSLPeerUnverifiedException e) {
            return Optional.empty();
        }
    }

    private static List<String> attributeValues(X500Principal principal, String type) {
        try {
            return new LdapName(principal.getName())
                    .getRdns().stream()
                            .filter(part -> part.getType().equals(type))
                            .map(part -> part.getValue().toString())
                            .toList();
        } catch (InvalidNameException e) {
            throw new IllegalArgumentException("a certificate has the malformed name " + principal, e);
        }
    }
}
