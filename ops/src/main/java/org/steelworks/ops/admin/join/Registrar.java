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
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.node.MachineCertificate;
import org.steelworks.ops.admin.join.RegistryClient.Refusal;
import org.steelworks.ops.admin.join.RegistryProtocol.Answer;
import org.steelworks.ops.admin.join.RegistryProtocol.Check;
import org.steelworks.ops.admin.join.RegistryProtocol.Current;
import org.steelworks.ops.admin.join.RegistryProtocol.Enrol;
import org.steelworks.ops.admin.join.RegistryProtocol.Enrolled;
import org.steelworks.ops.admin.join.RegistryProtocol.Fetch;
import org.steelworks.ops.admin.join.RegistryProtocol.Progress;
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
    /** The maximum age of a cached shared registry. An older copy may lack a revocation, so it is not served. */
    private static final long MAX_CACHE_AGE_NS = TimeUnit.SECONDS.toNanos(10);
    /** The limit for optimistic update attempts. An attempt fails only if another control node's update succeeded. */
    private static final int MAX_ATTEMPTS = 100;

    private final JoinBundle bundle;
    private final X509Certificate caCertificate;
    private final RegistryDatabase database;
    private final Supplier<Map<String, Boolean>> members;
    private final Map<String, Long> storedVersions = new ConcurrentHashMap<>();
    private volatile Registry registry;
    private volatile long lastReadNs;

    @FunctionalInterface
    private interface Change {
        /** Returns the next version of the registry, or the argument if nothing changes. */
        Registry apply(Registry registry) throws Refusal;
    }

    /** @param members the names of the cluster's members, and whether each is a control node */
    Registrar(
            JoinBundle bundle,
            X509Certificate caCertificate,
            RegistryDatabase database,
            Supplier<Map<String, Boolean>> members) {
        this.bundle = bundle;
        this.caCertificate = caCertificate;
        this.database = database;
        this.members = members;
    }

    /** Handles this control node's own {@link Fetch}, which also loads the changes of other control nodes. */
    Current fetchLocal(long version) throws IOException {
        if (registry == null || database.shared()) {
            change(same -> same);
        }
        storedVersions.put(bundle.node(), version);
        return current(registry);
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
        Registry snapshot = change(same -> same);
        throwIfRefused(EnrolmentRule.refusal(
                snapshot, terms, check.name(), members.get().keySet(), Instant.now()));
        return new Usable(terms.uses() - snapshot.uses().getOrDefault(terms.id(), 0));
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
        Registry after = change(before -> {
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
            return before.enrol(name, new Registry.Machine(encoded, terms.id(), terms.roles(), issued));
        });
        Registry.Machine machine = after.enrolled().get(name);
        KeyStore store = Certificates.load(bundle.enrolmentKey(), bundle.password());
        X509Certificate issuer = (X509Certificate) store.getCertificate(CertificateAuthority.CA_ALIAS);
        PrivateKey signingKey = (PrivateKey)
                store.getKey(CertificateAuthority.CA_ALIAS, bundle.password().toCharArray());
        X509Certificate certificate = Certificates.machine(
                Certificates.Issuer.of(issuer, signingKey),
                Certificates.name(name, machine.roles()),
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

    private Current fetch(Fetch fetch, MachineCertificate peer) throws IOException {
        Registry snapshot = registry;
        if (snapshot == null || (database.shared() && System.nanoTime() - lastReadNs > MAX_CACHE_AGE_NS)) {
            throw new IOException("its database does not answer");
        }
        if (!peer.enrolled()
                && !snapshot.named().contains(peer.name())
                && snapshot.revoked().rejectionReason(peer).isEmpty()) {
            snapshot = change(before -> {
                throwIfRefused(before.revoked().rejectionReason(peer));
                return before.named().contains(peer.name()) ? before : before.name(peer.name());
            });
        }
        throwIfRefused(snapshot.revoked().rejectionReason(peer));
        storedVersions.put(peer.name(), fetch.stored());
        return current(snapshot);
    }

    private Progress administer(Request request, MachineCertificate peer) throws IOException {
        if (peer.enrolled() || !peer.name().equals(RegistryProtocol.ADMINISTRATOR)) {
            throw new Refusal("this request needs the cluster's authority");
        }
        Registry after = change(same -> same);
        String invitation = "";
        if (request instanceof Revoke revoke) {
            Registry.Machine machine = after.enrolled().get(revoke.name());
            invitation = machine == null ? "" : machine.invitation();
            after = change(before -> applyRevocation(before, revoke));
            LOG.warn("Machine {} is revoked", revoke.name());
        } else if (request instanceof RevokeInvitation revoke) {
            after = change(before -> before.revokeInvitation(revoke.id()));
            LOG.info("Invitation {} is revoked", revoke.id());
        } else if (request instanceof SetKeys set) {
            after = change(before -> {
                if (!dataKeys(before).equals(set.expected())
                        && !dataKeys(before).equals(set.keys())) {
                    throw new Refusal("another steel cert rotate has changed the data key: wait for it to end");
                }
                return before.withDataKeys(set.keys());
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

    private synchronized Registry change(Change change) throws IOException {
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            registry = database.read(registry == null ? Registry.EMPTY : registry);
            lastReadNs = System.nanoTime();
            Registry next = change.apply(registry);
            if (next.version() == registry.version() || database.replace(next)) {
                registry = next;
                return next;
            }
        }
        throw new IOException("other control nodes keep changing the registry (try again)");
    }

    private Current current(Registry snapshot) {
        long pollIntervalMs = Math.max(
                MIN_POLL_INTERVAL_MS,
                POLL_INTERVAL_PER_MEMBER_MS * members.get().size());
        return new Current(snapshot.version(), snapshot.revoked(), dataKeys(snapshot), pollIntervalMs);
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
