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
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.digest.Sha256;
import org.steelworks.core.job.JobOwner;
import org.steelworks.core.job.JobSettings;

/**
 * Creates, verifies and revokes API tokens. Tokens are stored as hashes and compared in constant time. At its first
 * start, a node creates an admin token for the command line on its machine.
 *
 * <p>Once the cluster's database is attached, it is authoritative and the local file is a cache. Cached tokens keep
 * working while the database is unavailable.
 *
 * <p>Thread-safe. Verifying a token never blocks on the disk or the database.
 */
public final class Tokens {
    private static final Logger LOG = LoggerFactory.getLogger(Tokens.class);
    private static final int SECRET_BYTES = 32;
    private static final Duration AGREE_EVERY = Duration.ofSeconds(5);
    /** The number of tokens is limited because every request is compared with all of them. */
    private static final int MOST = 1000;

    /** The authenticated caller. */
    public record Principal(String name, Role role, JobOwner owner) {}

    /** A newly created token. Its secret is not stored and cannot be shown again. */
    record Made(String token, TokenEntry entry) {}

    private final TokenFile file;
    private final Clock clock;
    private final SecureRandom random;
    private volatile TokenFile.Stored stored;
    /** Null until a database is attached. */
    private TokenDatabase database;

    private boolean agreed;
    private boolean away;

    private Tokens(TokenFile file, Clock clock, SecureRandom random, TokenFile.Stored stored) {
        this.file = file;
        this.clock = clock;
        this.random = random;
        this.stored = stored;
    }

    /**
     * Reads the tokens of a node, or makes the first one.
     *
     * @throws IOException when the files cannot be read or written
     */
    public static Tokens open(Path dir, Clock clock, SecureRandom random) throws IOException {
        Files.createDirectories(dir);
        TokenFile file = new TokenFile(dir);
        TokenFile.Stored stored = file.read();
        if (stored != null) {
            return new Tokens(file, clock, random, stored);
        }
        Tokens tokens = new Tokens(file, clock, random, new TokenFile.Stored(secret(random), List.of()));
        file.writeAdmin(
                tokens.make(new JobOwner("admin", 0, 0), Role.ADMIN, null, null).token());
        return tokens;
    }

    /** The file with the administrator's token. */
    public Path tokenFile() {
        return file.admin();
    }

    /**
     * Attaches the cluster's database. While the actor system runs, tokens that other control nodes create or revoke
     * take effect here within 5 s.
     *
     * @param node the name of this node
     */
    public void shareIn(JobSettings.Database known, String node, ActorSystem<?> system) {
        // An H2 file is not treated as shared: it belongs to one node, and other local users may be able to read it.
        keepIn(new TokenDatabase(known, known.kind() != JobSettings.Database.Kind.H2));
        system.scheduler()
                .scheduleWithFixedDelay(
                        Duration.ZERO,
                        AGREE_EVERY,
                        () -> agree(node),
                        system.dispatchers().lookup(DispatcherSelector.blocking()));
    }

    synchronized void keepIn(TokenDatabase next) {
        database = next;
        agreed = false;
    }

    /** Returns the unexpired tokens in creation order. */
    List<TokenEntry> valid() {
        return stored.tokens().stream()
                .filter(entry -> !entry.expired(clock.millis()))
                .toList();
    }

    /** Returns the valid tokens, and the most recently expired ones in case the clock has jumped. */
    private List<TokenEntry> kept() {
        return stored.tokens().stream()
                .filter(entry -> !entry.forgotten(clock.millis()))
                .sorted(Comparator.comparingLong(TokenEntry::expiresMs).reversed())
                .limit(2L * MOST)
                .sorted(Comparator.comparingLong(TokenEntry::createdMs).thenComparing(TokenEntry::sha256))
                .toList();
    }

    /** Makes a token with the default upload quota. */
    Made make(JobOwner owner, Role role, Duration validFor, String madeBy) throws IOException {
        return make(owner, role, validFor, madeBy, 0);
    }

    /**
     * Creates a token. Blocks on the database.
     *
     * @param owner the token's name and concurrency limits
     * @param validFor the lifetime, or null for no expiry
     * @param madeBy the name of the creator
     * @param uploadBytes the upload quota, or 0 for the default
     * @throws ProblemException if the name is taken, there are too many tokens, or the database is unavailable
     */
    synchronized Made make(JobOwner owner, Role role, Duration validFor, String madeBy, long uploadBytes)
            throws IOException {
        String name = owner.name();
        List<TokenEntry> entries = new ArrayList<>(kept());
        List<TokenEntry> valid = valid();
        if (valid.stream().anyMatch(entry -> entry.name().equals(name))) {
            throw ErrorCode.TOKEN_REFUSED.exception(
                    "a token named '" + name + "' already exists", "Choose another name, or revoke that token first");
        }
        if (valid.size() >= MOST) {
            throw ErrorCode.TOKEN_REFUSED.exception(
                    "there are " + valid.size() + " tokens, which is the limit", "Revoke some");
        }
        String token = "steel_" + secret(random);
        long now = clock.millis();
        long expires = validFor == null ? Long.MAX_VALUE : now + validFor.toMillis();
        TokenEntry entry = new TokenEntry(
                name, role, Sha256.of(token), expires, now, madeBy, owner.jobs(), owner.workers(), uploadBytes);
        inDatabase(known -> known.add(entry));
        entries.add(entry);
        keep(new TokenFile.Stored(stored.pageKey(), List.copyOf(entries)));
        return new Made(token, entry);
    }

    /**
     * Revokes a token. Blocks on the database.
     *
     * @throws ProblemException if the token does not exist or is the last admin token, or the database is unavailable
     */
    synchronized TokenEntry revoke(String id) throws IOException {
        List<TokenEntry> entries = new ArrayList<>(kept());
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
        inDatabase(known -> known.revoke(revoked.sha256(), clock.millis()));
        keep(new TokenFile.Stored(stored.pageKey(), List.copyOf(entries)));
        return revoked;
    }

    /** An update of the database. */
    @FunctionalInterface
    private interface Change {
        void in(TokenDatabase known) throws SQLException;
    }

    private void inDatabase(Change change) {
        if (database == null) {
            return;
        }
        try {
            change.in(database);
        } catch (SQLException e) {
            throw ErrorCode.UNAVAILABLE.exception(
                    "the job and token database does not answer: " + e.getMessage(),
                    "Try again once it answers. Existing tokens keep working");
        }
    }

    /**
     * Synchronizes with the database: uploads the local tokens that it lacks, and applies the changes of other nodes.
     * Blocking. A failure is logged once, and the next call retries.
     *
     * @param node this node's name, recorded as the creator of tokens that have none
     */
    synchronized void agree(String node) {
        if (database == null || (agreed && !database.shared())) {
            return;
        }
        try {
            TokenDatabase.Known known = database.read();
            List<TokenEntry> entries = new ArrayList<>();
            for (TokenEntry own : kept()) {
                if (!known.valid().containsKey(own.sha256()) && !known.revoked().contains(own.sha256())) {
                    TokenEntry added = own.madeBy() != null
                            ? own
                            : new TokenEntry(
                                    own.name(),
                                    own.role(),
                                    own.sha256(),
                                    own.expiresMs(),
                                    own.createdMs(),
                                    node,
                                    own.jobs(),
                                    own.workers(),
                                    own.uploadBytes());
                    database.add(added);
                    entries.add(added);
                }
            }
            known.valid().values().stream()
                    .filter(entry -> !entry.forgotten(clock.millis()))
                    .forEach(entries::add);
            entries.sort(Comparator.comparingLong(TokenEntry::createdMs).thenComparing(TokenEntry::sha256));
            String pageKey = database.shared() ? database.pageKey(stored.pageKey()) : stored.pageKey();
            keep(new TokenFile.Stored(pageKey, List.copyOf(entries)));
            if (away) {
                LOG.info("The token database answers again");
            }
            agreed = true;
            away = false;
        } catch (SQLException | IOException | RuntimeException e) {
            if (!away) {
                LOG.warn(
                        "Tokens cannot be checked against the database; those that this node knows keep working: {}",
                        e.toString());
            }
            away = true;
        }
    }

    private void keep(TokenFile.Stored next) throws IOException {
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
        TokenFile.Stored now = stored;
        return find(now, entry -> cookieOf(now.pageKey(), entry.sha256()), cookie);
    }

    /** Derives a token's dashboard cookie. The token cannot be recovered from the cookie. */
    public String cookieFor(String token) {
        return cookieOf(stored.pageKey(), Sha256.of(token));
    }

    private Optional<Principal> find(TokenFile.Stored now, Function<TokenEntry, String> part, String given) {
        TokenEntry found = null;
        for (TokenEntry entry : now.tokens()) {
            byte[] expected = part.apply(entry).getBytes(StandardCharsets.UTF_8);
            // Do not exit early, so that timing does not reveal which entry matched.
            if (MessageDigest.isEqual(expected, given.getBytes(StandardCharsets.UTF_8))) {
                found = entry;
            }
        }
        return found == null || found.expired(clock.millis())
                ? Optional.empty()
                : Optional.of(new Principal(
                        found.name(),
                        found.role(),
                        new JobOwner(
                                found.name(), found.jobs(), found.workers(), found.id(), found.role() != Role.ADMIN)));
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
