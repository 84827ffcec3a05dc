package org.steelworks.ops.node.http;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.InvalidKeyException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.database.Database;
import org.steelworks.core.database.DatabaseErrorText;
import org.steelworks.core.digest.Sha256;
import org.steelworks.core.io.Disk;
import org.steelworks.core.job.JobOwner;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.witness.RevocationRule;

/**
 * Creates, verifies and revokes API tokens. Tokens are stored as hashes and compared in constant time. At its first
 * start, a node creates an admin token for the command line on its machine.
 *
 * <p>The control nodes exchange tokens and revocations through the cluster's database. Each also has all of them in a local
 * file. Tokens therefore keep working while the database is unavailable, and stay revoked if it goes back in time.
 *
 * <p>Thread-safe. Verifying a token never blocks on the disk or the database.
 */
public final class Tokens {
    private static final Logger LOG = LoggerFactory.getLogger(Tokens.class);
    private static final int SECRET_BYTES = 32;
    private static final Duration SYNC_INTERVAL = Duration.ofSeconds(5);
    /** The number of tokens is limited because every request is compared with all of them. */
    private static final int MAX_TOKENS = 1000;

    /** The authenticated caller. */
    public record Principal(String name, Role role, JobOwner owner) {}

    /** A newly created token. Its secret is not stored and cannot be shown again. */
    record Issued(String token, TokenEntry entry) {}

    /** The database has not answered this node since that time. */
    public record DatabaseFailure(long sinceMs, String cause) {}

    private final TokenFile file;
    private final Clock clock;
    private final SecureRandom random;
    /** Null unless the operator has provided an admin token. */
    private final ProvidedToken providedAdmin;

    private volatile TokenFile.Stored stored;
    /** The provided tokens, until the database has them. */
    private List<ProvidedToken> unstored;
    /** Null until a database is attached. */
    private TokenDatabase database;

    private boolean synced;
    private volatile DatabaseFailure databaseFailure;

    private Tokens(
            TokenFile file, Clock clock, SecureRandom random, TokenFile.Stored stored, List<ProvidedToken> provided) {
        this.unstored = provided;
        this.providedAdmin = provided.stream()
                .filter(token -> token.role() == Role.ADMIN)
                .findFirst()
                .orElse(null);
        this.file = file;
        this.clock = clock;
        this.random = random;
        this.stored = stored;
    }

    /**
     * Loads a node's tokens, creating the admin token at the first start.
     *
     * @throws IOException if the files cannot be read or written
     */
    public static Tokens open(Path dir, Clock clock, SecureRandom random) throws IOException {
        return open(dir, clock, random, List.of());
    }

    /**
     * Like {@link #open(Path, Clock, SecureRandom)}. At the first start, a provided admin token replaces the created
     * one. At later starts, provided tokens take effect with the database, which knows whether they were revoked.
     */
    public static Tokens open(Path dir, Clock clock, SecureRandom random, List<ProvidedToken> provided)
            throws IOException {
        Disk.createFolders(dir);
        TokenFile file = new TokenFile(dir);
        TokenFile.Stored stored = file.read();
        if (stored != null) {
            return new Tokens(file, clock, random, stored, provided);
        }
        List<TokenEntry> entries =
                provided.stream().map(token -> token.entry(clock.millis())).toList();
        Tokens tokens = new Tokens(file, clock, random, new TokenFile.Stored(secret(random), entries, null), provided);
        if (tokens.providedAdmin == null) {
            file.writeAdmin(tokens.create(new JobOwner("admin", 0, 0), Role.ADMIN, null, null)
                    .token());
        } else {
            file.writeAdmin(tokens.providedAdmin.token());
            file.write(tokens.stored);
        }
        return tokens;
    }

    /** The file with the administrator's token. */
    public Path tokenFile() {
        return providedAdmin == null ? file.admin() : providedAdmin.file();
    }

    /**
     * Attaches the cluster's database. While the actor system runs, tokens that other control nodes create or revoke
     * take effect here within 5 s.
     *
     * @param node the name of this node
     */
    public void startSyncing(Database settings, String node, ActorSystem<?> system) {
        // An H2 file is not treated as shared: it belongs to one node, and other local users may be able to read it.
        attachDatabase(new TokenDatabase(settings, settings.kind() != Database.Kind.H2));
        system.scheduler()
                .scheduleWithFixedDelay(
                        Duration.ZERO,
                        SYNC_INTERVAL,
                        () -> {
                            List<String> restored = sync(node);
                            if (!restored.isEmpty()) {
                                system.eventStream()
                                        .tell(new EventStream.Publish<>(
                                                new JobScheduler.RevocationsRestored(restored)));
                            }
                        },
                        system.dispatchers().lookup(DispatcherSelector.blocking()));
    }

    synchronized void attachDatabase(TokenDatabase next) {
        database = next;
        synced = false;
    }

    /** Returns the unexpired tokens in creation order. */
    List<TokenEntry> valid() {
        return stored.tokens().stream()
                .filter(entry -> !entry.expired(clock.millis()))
                .toList();
    }

    /** Returns the valid tokens, and the most recently expired ones in case the clock has jumped. */
    private List<TokenEntry> retained() {
        return stored.tokens().stream()
                .filter(entry -> !entry.purgeable(clock.millis()))
                .sorted(Comparator.comparingLong(TokenEntry::expiresMs).reversed())
                .limit(2L * MAX_TOKENS)
                .sorted(Comparator.comparingLong(TokenEntry::createdMs).thenComparing(TokenEntry::sha256))
                .toList();
    }

    /** Makes a token with the default upload quota. */
    Issued create(JobOwner owner, Role role, Duration validFor, String madeBy) throws IOException {
        return create(owner, role, validFor, madeBy, 0);
    }

    /**
     * Creates a token. Blocks on the database.
     *
     * @param owner the token's name and the limits of its jobs
     * @param validFor the lifetime, or null for no expiry
     * @param madeBy the name of the creator
     * @param uploadBytes the upload quota, or 0 for the default
     * @throws ProblemException if the name is taken, there are too many tokens, or the database is unavailable
     */
    synchronized Issued create(JobOwner owner, Role role, Duration validFor, String madeBy, long uploadBytes)
            throws IOException {
        String name = owner.name();
        List<TokenEntry> entries = new ArrayList<>(retained());
        List<TokenEntry> valid = valid();
        if (valid.stream().anyMatch(entry -> entry.name().equals(name))) {
            throw ErrorCode.TOKEN_REFUSED.exception(
                    "a token named '" + name + "' already exists", "Choose another name, or revoke that token first");
        }
        if (valid.size() >= MAX_TOKENS) {
            throw ErrorCode.TOKEN_REFUSED.exception(
                    "there are " + valid.size() + " tokens, which is the limit", "Revoke some");
        }
        String token = "steel_" + secret(random);
        long now = clock.millis();
        long expires = validFor == null ? Long.MAX_VALUE : now + validFor.toMillis();
        TokenEntry entry = new TokenEntry(
                name,
                role,
                Sha256.of(token),
                expires,
                now,
                madeBy,
                owner.jobs(),
                owner.workers(),
                uploadBytes,
                owner.timeLimitSeconds());
        inDatabase(db -> db.add(entry));
        entries.add(entry);
        persist(stored.withTokens(entries));
        return new Issued(token, entry);
    }

    /**
     * Revokes a token. Blocks on the database.
     *
     * @throws ProblemException if the token does not exist or is the last admin token, or the database is unavailable
     */
    synchronized TokenEntry revoke(String id) throws IOException {
        List<TokenEntry> entries = new ArrayList<>(retained());
        TokenEntry revoked = valid().stream()
                .filter(entry -> entry.id().equals(id))
                .findFirst()
                .orElseThrow(() ->
                        ErrorCode.NO_SUCH_TOKEN.exception("there is no token " + id, "steel token ls lists them"));
        entries.remove(revoked);
        if (valid().stream().noneMatch(entry -> entry.role() == Role.ADMIN && !entry.equals(revoked))) {
            throw ErrorCode.TOKEN_REFUSED.exception(
                    "the token '" + revoked.name() + "' is the last admin token",
                    "Create another token with the role admin first");
        }
        inDatabase(db -> db.revoke(revoked.sha256(), clock.millis()));
        SortedSet<String> hashes = new TreeSet<>(stored.revoked());
        hashes.add(revoked.sha256());
        persist(new TokenFile.Stored(stored.pageKey(), List.copyOf(entries), hashes));
        return revoked;
    }

    /** An update of the database. */
    @FunctionalInterface
    private interface Change {
        void apply(TokenDatabase db) throws SQLException;
    }

    private void inDatabase(Change change) {
        if (database == null) {
            return;
        }
        try {
            change.apply(database);
        } catch (SQLException e) {
            throw ErrorCode.UNAVAILABLE.exception(
                    "the job and token database does not answer: " + e.getMessage(),
                    "Try again once it answers. Existing tokens keep working");
        }
    }

    /** Returns null while the database answers. */
    public DatabaseFailure databaseFailure() {
        return databaseFailure;
    }

    /**
     * Synchronizes with the database, as the {@link RevocationRule} decides. Blocking. A failure is logged once, and the
     * next call retries.
     *
     * @param node this node's name, recorded as the creator of tokens that have none
     * @return the tokens whose revocation the database had lost
     */
    synchronized List<String> sync(String node) {
        List<String> restored = new ArrayList<>();
        if (database == null || (synced && !database.shared())) {
            return restored;
        }
        try {
            storeProvided();
            exchange(node, restored);
            if (databaseFailure != null) {
                LOG.info("The token database answers again");
            }
            synced = true;
            databaseFailure = null;
        } catch (SQLException | IOException | RuntimeException e) {
            if (databaseFailure == null) {
                LOG.warn(
                        "Tokens cannot be checked against the database; those that this node knows keep working: {}",
                        e.toString());
            }
            databaseFailure = new DatabaseFailure(
                    databaseFailure == null ? clock.millis() : databaseFailure.sinceMs(), DatabaseErrorText.of(e));
        }
        return restored;
    }

    private void exchange(String node, List<String> restored) throws SQLException, IOException {
        TokenDatabase.Contents contents = database.read();
        Map<String, TokenEntry> entries = new HashMap<>();
        retained().forEach(local -> entries.put(local.sha256(), local.madeBy() == null ? local.madeBy(node) : local));
        RevocationRule.Outcome outcome = RevocationRule.decide(
                new RevocationRule.Known(Set.copyOf(entries.keySet()), stored.revoked()),
                new RevocationRule.Known(contents.valid().keySet(), contents.revoked()));
        entries.putAll(contents.valid());
        for (String sha256 : outcome.toRevoke()) {
            database.revoke(sha256, clock.millis());
            TokenEntry revived = contents.valid().get(sha256);
            restored.add("token " + (revived == null ? TokenEntry.idOf(sha256) : revived.name()));
        }
        for (String sha256 : outcome.toAdd()) {
            database.add(entries.get(sha256));
        }
        persist(new TokenFile.Stored(
                database.shared() ? database.cookieKey(stored.pageKey()) : stored.pageKey(),
                outcome.agreed().valid().stream()
                        .map(entries::get)
                        .filter(entry -> !entry.purgeable(clock.millis()))
                        .sorted(Comparator.comparingLong(TokenEntry::createdMs).thenComparing(TokenEntry::sha256))
                        .toList(),
                new TreeSet<>(outcome.agreed().revoked())));
    }

    private void storeProvided() throws SQLException, IOException {
        for (ProvidedToken token : unstored) {
            String problem = token.storeIn(database, clock.millis());
            if (!problem.isEmpty()) {
                LOG.error("The token in {} is ignored, because {}: put a new token there", token.file(), problem);
            } else if (token.role() == Role.ADMIN && adminFileHasProvidedToken()) {
                file.writeAdmin(token.token());
            }
        }
        unstored = List.of();
    }

    /** A token that the node created stays in its file, which may be the only copy. */
    private boolean adminFileHasProvidedToken() throws IOException {
        String sha256 = Files.exists(file.admin())
                ? Sha256.of(Files.readString(file.admin()).strip())
                : "";
        return stored.tokens().stream()
                .noneMatch(entry -> entry.sha256().equals(sha256)
                        && !ProvidedToken.option(Role.ADMIN).equals(entry.madeBy()));
    }

    private void persist(TokenFile.Stored next) throws IOException {
        if (!next.equals(stored)) {
            file.write(next);
            stored = next;
        }
    }

    /** The upload quota of the token with this id, if it has one of its own. */
    OptionalLong uploadQuota(String id) {
        return stored.tokens().stream()
                .filter(entry -> entry.id().equals(id) && entry.uploadBytes() > 0)
                .mapToLong(TokenEntry::uploadBytes)
                .findFirst();
    }

    /** Authenticates a bearer token. */
    public Optional<Principal> byToken(String token) {
        return find(stored, TokenEntry::sha256, Sha256.of(token));
    }

    /** Authenticates a dashboard cookie. A cookie allows only reads, regardless of the role. */
    public Optional<Principal> byCookie(String cookie) {
        TokenFile.Stored snapshot = stored;
        return find(snapshot, entry -> cookieOf(snapshot.pageKey(), entry.sha256()), cookie);
    }

    /** Derives a token's dashboard cookie. The token cannot be recovered from the cookie. */
    public String cookieFor(String token) {
        return cookieOf(stored.pageKey(), Sha256.of(token));
    }

    private Optional<Principal> find(
            TokenFile.Stored snapshot, Function<TokenEntry, String> credentialOf, String credential) {
        TokenEntry found = null;
        for (TokenEntry entry : snapshot.tokens()) {
            byte[] expected = credentialOf.apply(entry).getBytes(StandardCharsets.UTF_8);
            // Do not exit early, so that timing does not reveal which entry matched.
            if (MessageDigest.isEqual(expected, credential.getBytes(StandardCharsets.UTF_8))) {
                found = entry;
            }
        }
        return found == null || found.expired(clock.millis())
                ? Optional.empty()
                : Optional.of(new Principal(
                        found.name(),
                        found.role(),
                        new JobOwner(
                                found.name(),
                                found.jobs(),
                                found.workers(),
                                found.id(),
                                found.role() != Role.ADMIN,
                                found.timeLimitSeconds())));
    }

    private static String cookieOf(String pageKey, String hash) {
        try {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(pageKey.getBytes(StandardCharsets.UTF_8), "HmacSHA256"));
            return HexFormat.of().formatHex(mac.doFinal(hash.getBytes(StandardCharsets.UTF_8)));
        } catch (NoSuchAlgorithmException | InvalidKeyException e) {
            throw new IllegalStateException("This Java runtime has no HmacSHA256", e);
        }
    }

    private static String secret(SecureRandom random) {
        byte[] bytes = new byte[SECRET_BYTES];
        random.nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }
}
