package org.steelworks.ops.admin.join;

import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.security.spec.X509EncodedKeySpec;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.node.Dismissals;
import org.steelworks.core.node.MachineCertificate;
import org.steelworks.ops.admin.join.RegistryClient.Refusal;
import org.steelworks.ops.admin.join.RegistryProtocol.Answer;
import org.steelworks.ops.admin.join.RegistryProtocol.Check;
import org.steelworks.ops.admin.join.RegistryProtocol.Current;
import org.steelworks.ops.admin.join.RegistryProtocol.Dismissed;
import org.steelworks.ops.admin.join.RegistryProtocol.Enrol;
import org.steelworks.ops.admin.join.RegistryProtocol.Enrolled;
import org.steelworks.ops.admin.join.RegistryProtocol.Fetch;
import org.steelworks.ops.admin.join.RegistryProtocol.Progress;
import org.steelworks.ops.admin.join.RegistryProtocol.Readmit;
import org.steelworks.ops.admin.join.RegistryProtocol.Refused;
import org.steelworks.ops.admin.join.RegistryProtocol.Request;
import org.steelworks.ops.admin.join.RegistryProtocol.Revoke;
import org.steelworks.ops.admin.join.RegistryProtocol.RevokeInvitation;
import org.steelworks.ops.admin.join.RegistryProtocol.SetKeys;
import org.steelworks.ops.admin.join.RegistryProtocol.Unavailable;
import org.steelworks.ops.admin.join.RegistryProtocol.Usable;

/**
 * Handles {@link RegistryProtocol} requests on a control node. A change is stored before the reply is sent.
 * Thread-safe.
 */
final class Registrar {
    /**
     * The minimum interval between a node's {@link Fetch} requests. Its workers reread the data keys within half of
     * this interval.
     */
    static final long MIN_POLL_INTERVAL_MS = 2000;

    private static final Logger LOG = LoggerFactory.getLogger(Registrar.class);
    /** Limits a large cluster to 50 requests a second. */
    private static final long POLL_INTERVAL_PER_MEMBER_MS = 20;

    private final JoinBundle bundle;
    private final X509Certificate caCertificate;
    private final RegistryCache registry;
    private final Supplier<Map<String, Boolean>> members;
    private final Map<String, Long> storedVersions = new ConcurrentHashMap<>();
    private final Absences absences;

    /** @param members the names of the cluster's members, and whether each is a control node */
    Registrar(
            JoinBundle bundle,
            X509Certificate caCertificate,
            RegistryDatabase database,
            Supplier<Map<String, Boolean>> members) {
        this.bundle = bundle;
        this.caCertificate = caCertificate;
        this.registry = new RegistryCache(database);
        this.absences = new Absences(bundle.node(), bundle.control());
        this.members = members;
    }

    /** Handles this control node's own {@link Fetch}, which also loads the changes of other control nodes. */
    Current fetchLocal(long version) throws IOException {
        Registry latest = registry.latest();
        storedVersions.put(bundle.node(), version);
        return current(latest);
    }

    List<String> takeRestoredRevocations() {
        return registry.takeRestoredRevocations();
    }

    Answer handle(Request request, Optional<MachineCertificate> peer, InetAddress peerAddress) {
        try {
            if (request instanceof Check check) {
                return check(check, peerAddress);
            }
            if (request instanceof Enrol enrol) {
                return enrol(enrol, peerAddress);
            }
            MachineCertificate certificate = peer.orElseThrow(() -> new Refusal("this request needs a certificate"));
            if (request instanceof Readmit readmit) {
                return readmit(readmit, certificate, peerAddress);
            }
            return request instanceof Fetch fetch ? fetch(fetch, certificate) : administer(request, certificate);
        } catch (Refusal e) {
            return new Refused(e.getMessage());
        } catch (GeneralSecurityException e) {
            return new Refused("the request has an invalid key or signature");
        } catch (IOException e) {
            return new Unavailable(e.getMessage());
        }
    }

    private Usable check(Check check, InetAddress peerAddress) throws IOException, GeneralSecurityException {
        Invitation.Terms terms = terms(check.invitation(), check.name(), check.host(), peerAddress);
        Registry snapshot = registry.latest();
        throwIfRefused(EnrolmentRule.refusal(
                snapshot, terms, check.name(), members.get().keySet(), Instant.now()));
        return new Usable(terms.uses() - snapshot.usesOf(terms.id()));
    }

    private Enrolled enrol(Enrol enrol, InetAddress peerAddress) throws IOException, GeneralSecurityException {
        String name = enrol.name();
        Invitation.Terms terms = terms(enrol.invitation(), name, enrol.host(), peerAddress);
        if (enrol.key() == null || enrol.proof() == null) {
            throw new Refusal("the request has no key");
        }
        PublicKey key = KeyFactory.getInstance("EC").generatePublic(new X509EncodedKeySpec(enrol.key()));
        if (!Certificates.verify(key, Enrol.signedPayload(name, enrol.host()), enrol.proof())) {
            throw new Refusal("the request is not signed with its key");
        }
        String encoded = Base64.getEncoder().encodeToString(key.getEncoded());
        Registry after = registry.change(before -> {
            Registry.Machine existing = before.enrolled().get(name);
            if (existing != null && existing.key().equals(encoded)) {
                // The machine is retrying or has changed its address, so no invitation use is consumed.
                return before;
            }
            Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
            throwIfRefused(
                    EnrolmentRule.refusal(before, terms, name, members.get().keySet(), now));
            // The invitation is newer than any revocation of the name, so this time is too, even if the local clock is
            // slow.
            Instant issued = now.isAfter(terms.made()) ? now : terms.made();
            long number = terms.ephemeral() ? before.nextNumber(Instant.now()) : 0;
            return before.enrol(
                    name,
                    new Registry.Machine(
                            encoded, terms.id(), terms.roles(), issued, number, terms.dismissAfterSeconds()));
        });
        Registry.Machine machine = after.enrolled().get(name);
        KeyStore store = Certificates.load(bundle.enrolmentKey(), bundle.password());
        X509Certificate issuer = (X509Certificate) store.getCertificate(CertificateAuthority.CA_ALIAS);
        PrivateKey signingKey = (PrivateKey)
                store.getKey(CertificateAuthority.CA_ALIAS, bundle.password().toCharArray());
        X509Certificate certificate = Certificates.machine(
                Certificates.Issuer.of(issuer, signingKey),
                Certificates.name(name, machine.roles(), machine.number()),
                key,
                List.of(enrol.host()),
                machine.issued());
        LOG.info("Machine {} at {} enrolled with invitation {}", name, enrol.host(), machine.invitation());
        return new Enrolled(
                certificate.getEncoded(),
                issuer.getEncoded(),
                machine.roles(),
                dataKeys(after).get(0));
    }

    /** Runs the checks that do not need the registry (signature, name and host), and returns the invitation's terms. */
    private Invitation.Terms terms(Invitation invitation, String name, String host, InetAddress peerAddress)
            throws IOException, GeneralSecurityException {
        if (invitation == null || !invitation.signedBy(caCertificate)) {
            throw new Refusal("the invitation belongs to another cluster, or was edited");
        }
        if (name == null || !name.matches(EnrolmentRule.NAME)) {
            throw new Refusal("the name must match " + EnrolmentRule.NAME);
        }
        if (host == null
                || !host.matches("[A-Za-z0-9._-]{1,253}")
                || !HostRule.validationError(host).isEmpty()) {
            throw new Refusal("the host must be a host name or an IPv4 address");
        }
        if (bundle.control().stream().map(RegistryClient::host).anyMatch(host::equalsIgnoreCase)
                && !peerMatchesHost(host, peerAddress)) {
            throw new Refusal(host + " is the address of a control node, and the request came from "
                    + peerAddress.getHostAddress() + ": give this machine's own address with --host");
        }
        if (bundle.enrolmentKey() == null) {
            throw new IOException(
                    "its join file has no enrolment key (run steel cert renew, and restart it with its" + " new file)");
        }
        return invitation.terms();
    }

    private static boolean peerMatchesHost(String host, InetAddress peerAddress) throws UnknownHostException {
        return peerAddress.isLoopbackAddress() || InetAddress.getByName(host).equals(peerAddress);
    }

    private Current readmit(Readmit request, MachineCertificate peer, InetAddress peerAddress)
            throws IOException, GeneralSecurityException {
        Invitation.Terms terms = terms(request.invitation(), peer.name(), request.host(), peerAddress);
        if (!peer.ephemeral() || request.key() == null) {
            throw new Refusal("this request needs the certificate and the key of an ephemeral machine");
        }
        Registry.Machine machine = new Registry.Machine(
                Base64.getEncoder().encodeToString(request.key()),
                terms.id(),
                peer.roles().stream().sorted().toList(),
                peer.issued(),
                peer.ephemeralNumber(),
                terms.dismissAfterSeconds());
        Registry after = registry.change(before -> {
            if (!before.hasDismissed(peer)) {
                return before;
            }
            throwIfRefused(EnrolmentRule.readmissionRefusal(before, terms, peer, Instant.now()));
            return before.enrol(peer.name(), machine);
        });
        throwIfRefused(after.revoked().rejectionReason(peer));
        absences.heardFrom(peer.ephemeralNumber());
        LOG.info("Machine {} at {} enrolled again with invitation {}", peer.name(), request.host(), terms.id());
        return current(after);
    }

    /** Dismisses the ephemeral machines that have stayed away, and reports the others. Call it at each poll. */
    void dismissAbsent(ClusterWatch cluster, long nowMs) throws IOException {
        Registry snapshot = registry.recent();
        List<EphemeralMachine> machines = snapshot.ephemeralMachines();
        List<EphemeralMachine> absent = absences.update(machines, cluster::attendance, pollIntervalMs(), nowMs);
        if (!absent.isEmpty()) {
            machines = registry.change(before -> before.dismiss(absent)).ephemeralMachines();
            absent.forEach(machine -> LOG.info(
                    "Machine {} is dismissed, because it stayed away for {} s",
                    machine.name(),
                    machine.dismissAfterSeconds()));
        }
        cluster.show(machines);
        storedVersions.keySet().retainAll(members.get().keySet());
    }

    private Answer fetch(Fetch fetch, MachineCertificate peer) throws IOException {
        Registry snapshot = registry.recent();
        if (snapshot.hasDismissed(peer)) {
            // It may just have enrolled through another control node.
            snapshot = registry.latest();
        }
        if (!peer.enrolled()
                && !snapshot.named().contains(peer.name())
                && snapshot.revoked().rejectionReason(peer).isEmpty()) {
            snapshot = registry.change(before -> {
                throwIfRefused(before.revoked().rejectionReason(peer));
                return before.named().contains(peer.name()) ? before : before.name(peer.name());
            });
        }
        throwIfRefused(snapshot.revoked().rejectionReason(peer));
        if (snapshot.hasDismissed(peer)) {
            return new Dismissed(Dismissals.reason(peer.name()));
        }
        if (peer.ephemeral()) {
            absences.heardFrom(peer.ephemeralNumber());
        }
        storedVersions.put(peer.name(), fetch.stored());
        return current(snapshot);
    }

    private Progress administer(Request request, MachineCertificate peer) throws IOException {
        if (peer.enrolled() || !peer.name().equals(RegistryProtocol.ADMINISTRATOR)) {
            throw new Refusal("this request needs the cluster's authority");
        }
        Registry after = registry.change(same -> same);
        String invitation = "";
        if (request instanceof Revoke revoke) {
            Registry.Machine machine = after.enrolled().get(revoke.name());
            invitation = machine == null ? "" : machine.invitation();
            after = registry.change(before -> applyRevocation(before, revoke));
            LOG.warn("Machine {} is revoked", revoke.name());
        } else if (request instanceof RevokeInvitation revoke) {
            after = registry.change(before -> before.revokeInvitation(revoke.id()));
            LOG.info("Invitation {} is revoked", revoke.id());
        } else if (request instanceof SetKeys set) {
            after = registry.change(before -> {
                if (!dataKeys(before).equals(set.expected())
                        && !dataKeys(before).equals(set.keys())) {
                    throw new Refusal("another steel cert rotate has changed the data key: wait for it to end");
                }
                return before.replaceDataKeys(set.keys());
            });
        }
        Set<String> names = members.get().keySet();
        storedVersions.keySet().retainAll(names);
        return new Progress(current(after), names, Map.copyOf(storedVersions), invitation);
    }

    private Registry applyRevocation(Registry before, Revoke revoke) throws Refusal {
        String name = revoke.name();
        Map<String, Boolean> currentMembers = members.get();
        if (name.equals(bundle.node()) || currentMembers.getOrDefault(name, false)) {
            throw new Refusal(RegistryAdministration.controlRefusal(name));
        }
        boolean known = currentMembers.containsKey(name)
                || before.enrolled().containsKey(name)
                || before.named().contains(name)
                || before.revoked().times().containsKey(name);
        if (!known && !revoke.force()) {
            throw new Refusal("the cluster knows no machine " + name + ": check the name with steel status, or add"
                    + " --force to revoke it anyway");
        }
        return before.revoke(name, revoke.time());
    }

    private long pollIntervalMs() {
        return Math.max(
                MIN_POLL_INTERVAL_MS,
                POLL_INTERVAL_PER_MEMBER_MS * members.get().size());
    }

    private Current current(Registry snapshot) {
        Dismissals dismissals = snapshot.latestNumber() == 0 ? null : snapshot.dismissals();
        return new Current(snapshot.version(), snapshot.revoked(), dataKeys(snapshot), pollIntervalMs(), dismissals);
    }

    private List<String> dataKeys(Registry snapshot) {
        return snapshot.dataKeys().isEmpty() ? List.of(bundle.dataKey()) : snapshot.dataKeys();
    }

    private static void throwIfRefused(String reason) throws Refusal {
        if (!reason.isEmpty()) {
            throw new Refusal(reason);
        }
    }
}
