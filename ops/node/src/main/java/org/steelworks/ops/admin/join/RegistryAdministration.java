package org.steelworks.ops.admin.join;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.io.Disk;
import org.steelworks.ops.admin.join.RegistryProtocol.Progress;
import org.steelworks.ops.admin.join.RegistryProtocol.Request;
import org.steelworks.ops.admin.join.RegistryProtocol.Revoke;
import org.steelworks.ops.admin.join.RegistryProtocol.RevokeInvitation;
import org.steelworks.ops.admin.join.RegistryProtocol.SetKeys;
import org.steelworks.ops.admin.join.RegistryProtocol.Survey;

/**
 * Revokes machines and invitations and rotates the data key in a running cluster. Authenticates with a certificate that
 * the authority issues for this process only. Blocking.
 */
public final class RegistryAdministration {
    private static final Logger LOG = LoggerFactory.getLogger(RegistryAdministration.class);

    /** The timeout for members to confirm a change, in addition to three of their fetch intervals. */
    private static final long CONFIRM_TIMEOUT_MS = 30_000;

    /**
     * The polling interval. It is at least a second, so that a certificate issued after a revocation has a later
     * timestamp.
     */
    private static final long POLL_INTERVAL_MS = 1000;

    private final Path folder;
    private final RegistryClient client;

    /**
     * The result of a revocation.
     *
     * @param invitation the id of the invitation that the machine enrolled with, or empty
     * @param unconfirmed the members that have not fetched the revocation
     */
    public record Revoked(String invitation, Set<String> unconfirmed) {}

    /** @param folder the authority's folder */
    public RegistryAdministration(Path folder) throws IOException {
        CertificateAuthority authority = CertificateAuthority.open(folder);
        List<String> control = Files.readAllLines(folder.resolve(CertificateAuthority.CONTROL_FILE));
        JoinBundle adminBundle = JoinBundle.issue(
                authority, RegistryProtocol.ADMINISTRATOR, "localhost", 0, 0, List.of(), control, null);
        this.folder = folder;
        this.client = new RegistryClient(JoinKeys.of(adminBundle).context(), control);
    }

    static String controlRefusal(String name) {
        return name + " is a control node, which can write the list of revoked machines and so cannot be revoked:"
                + " make a new authority with steel cert init";
    }

    /**
     * Revokes a machine and waits for the members to confirm. Deletes its join file so that a renewal does not reissue
     * it.
     *
     * @param force whether to revoke a name that is in neither the cluster nor the folder
     */
    public Revoked revoke(String name, boolean force) throws IOException, InterruptedException {
        List<Path> files = new ArrayList<>();
        for (Path file : Renewal.joinFiles(folder)) {
            JoinBundle bundle = JoinBundle.read(file);
            if (bundle.node().equals(name)) {
                if (bundle.roles().contains("control")) {
                    throw new IOException(controlRefusal(name));
                }
                files.add(file);
            }
        }
        Progress progress =
                send(new Revoke(name, Instant.now().truncatedTo(ChronoUnit.SECONDS), force || !files.isEmpty()));
        for (Path file : files) {
            Disk.deleteDurably(file);
        }
        return new Revoked(progress.invitation(), unconfirmed(progress));
    }

    /** Stops further enrolments with an invitation. Machines that have enrolled stay. */
    public void revokeInvitation(String id) throws IOException {
        send(new RevokeInvitation(id));
    }

    /**
     * Replaces the data key in three steps. All members confirm each step, so that every frame in flight can be
     * decrypted.
     *
     * @param console receives progress messages
     * @throws IOException if a member does not confirm. The cluster keeps working, and the rotation can be repeated.
     */
    public void rotate(Consumer<String> console) throws IOException, InterruptedException {
        List<String> oldKeys = send(new Survey()).current().dataKeys();
        String key = Certificates.randomSecret();
        // After an interrupted rotation some members may still encrypt with the second key.
        List<String> retainedKeys = oldKeys.subList(0, Math.min(2, oldKeys.size()));
        List<String> keysWithNewLast = new ArrayList<>(retainedKeys);
        keysWithNewLast.add(key);
        setKeysAndWait(oldKeys, keysWithNewLast);
        console.accept("All members accept the new data key.");
        List<String> keysWithNewFirst = List.of(key, oldKeys.get(0));
        setKeysAndWait(keysWithNewLast, keysWithNewFirst);
        CertificateAuthority.storeDataKey(folder, key);
        console.accept("All members encrypt with the new data key.");
        setKeysAndWait(keysWithNewFirst, List.of(key));
    }

    private void setKeysAndWait(List<String> expected, List<String> keys) throws IOException, InterruptedException {
        Set<String> unconfirmed = unconfirmed(send(new SetKeys(expected, keys)));
        if (!unconfirmed.isEmpty()) {
            throw new IOException("the rotation is incomplete, and the old data key still works: "
                    + String.join(", ", unconfirmed) + " did not fetch the new one. Open the control nodes' registry"
                    + " port to these nodes, or stop them, and run steel cert rotate again");
        }
    }

    private Progress send(Request request) throws IOException {
        return client.send(request, Progress.class);
    }

    /** Waits for the members to store a change, and returns those that have not. */
    private Set<String> unconfirmed(Progress change) throws InterruptedException {
        long deadline = System.nanoTime()
                + TimeUnit.MILLISECONDS.toNanos(
                        CONFIRM_TIMEOUT_MS + 3 * change.current().pauseMs());
        Set<String> confirmed = new HashSet<>();
        Set<String> pendingMembers = new TreeSet<>(change.members());
        do {
            TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
            List<Progress> progressReports = progressReports();
            if (!progressReports.isEmpty()) {
                pendingMembers.clear();
            }
            for (Progress report : progressReports) {
                pendingMembers.addAll(report.members());
                report.stored().forEach((name, version) -> {
                    if (version >= change.current().version()) {
                        confirmed.add(name);
                    }
                });
            }
            pendingMembers.removeAll(confirmed);
        } while (!pendingMembers.isEmpty() && System.nanoTime() - deadline < 0);
        return pendingMembers;
    }

    /**
     * Collects the progress from each reachable control node. Members that report to an unreachable one stay
     * unconfirmed.
     */
    private List<Progress> progressReports() {
        List<Progress> progressReports = new ArrayList<>();
        for (String control : client.control()) {
            try {
                progressReports.add(
                        new RegistryClient(client.context(), List.of(control)).send(new Survey(), Progress.class));
            } catch (IOException e) {
                LOG.debug("The control node at {} does not report", control, e);
            }
        }
        return progressReports;
    }
}
