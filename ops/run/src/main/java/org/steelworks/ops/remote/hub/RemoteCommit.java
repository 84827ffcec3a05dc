package org.steelworks.ops.remote.hub;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.core.hub.HubData;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.hub.HubException.Kind;
import org.steelworks.core.hub.HubName;
import org.steelworks.ops.remote.hub.HubHttp.Response;
import org.steelworks.ops.remote.hub.HubHttp.RetryableException;

/** One commit of a repository, as the hub describes it. Not thread-safe. */
final class RemoteCommit {
    /** Large enough for a listing of 100,000 files, the hub's limit per repository. */
    private static final int MAX_LISTING_BYTES = 32 << 20;

    /** The hub may truncate a commit's listing from this length on. */
    private static final int RELIABLE_LISTING_FILES = 1000;

    private static final int MAX_FILES = 1_000_000;
    private static final Pattern NEXT_PAGE =
            Pattern.compile("<[^>?]*(\\?(?:[\\w=&.~+/:-]|%\\p{XDigit}{2})*+)>; *rel=\"?next");

    private final HubHttp http;
    private final HubSettings settings;
    private final HubProgress progress;
    private final Map<String, Optional<RemoteFile>> files = new HashMap<>();
    private HubName name;

    /** @param link the {@code Link} header */
    private record Page(JsonNode body, String link) {}

    private interface Request<T> {
        T send() throws HubException, RetryableException;
    }

    /**
     * Asks the hub for the commit of a name and for its files.
     *
     * @param retry whether this first request is repeated after a transient failure
     */
    RemoteCommit(HubSettings settings, HubName requested, boolean retry, HubProgress progress) throws HubException {
        this.http = new HubHttp(settings, Origin.ofHub(settings));
        this.settings = settings;
        this.progress = progress;
        this.name = requested;
        String path = "/api/" + requested.typedRepository() + "/revision/"
                + requested.revisionOrMain().replace("/", "%2F") + "?blobs=true";
        JsonNode info;
        try {
            info = (retry ? withRetries(() -> json(path)) : json(path)).body();
        } catch (RetryableException e) {
            throw e.failure;
        }
        name = requested.withRevision(info.path("sha").asText());
        if (!name.pinned() || !info.path("siblings").isArray()) {
            throw notAHub();
        }
        if (requested.pinned() && !requested.equals(name)) {
            throw new HubException(
                    Kind.FAILED,
                    http.hostAndPort() + " offers commit " + name.revision()
                            + " in place of the one that was asked for",
                    "set HF_ENDPOINT to a hub that has that commit");
        }
        info.path("siblings").forEach(entry -> addFileEntry(entry, "rfilename", "blobId", "sha256"));
    }

    private void addFileEntry(JsonNode entry, String nameField, String gitField, String lfsField) {
        String file = entry.path(nameField).asText();
        JsonNode checksum = entry.hasNonNull("lfs") ? entry.path("lfs").path(lfsField) : entry.path(gitField);
        files.put(file, RemoteFile.of(file, entry.path("size").asText(), checksum.asText()));
    }

    /** The name, pinned to its commit. */
    HubName name() {
        return name;
    }

    /** The names of all files. They come from the server, so they are not safe as paths. */
    Set<String> fileNames() {
        return Set.copyOf(files.keySet());
    }

    /** Like {@link #fileNames}, but also complete for a large repository. */
    Set<String> allFileNames() throws HubException {
        if (files.isEmpty() || files.size() >= RELIABLE_LISTING_FILES) {
            readTree();
        }
        return fileNames();
    }

    /** Reads all pages. Only the query of a link is used, because mirrors pass on links to the original hub. */
    private void readTree() throws HubException {
        Set<String> seen = new HashSet<>();
        String query = name.isDataset() ? "?recursive=true" : "";
        while (seen.size() <= MAX_FILES) {
            String path = "/api/" + name.typedRepository() + "/tree/" + name.revision() + query;
            Page page = withRetries(() -> json(path));
            boolean advanced = false;
            for (JsonNode entry : page.body()) {
                advanced |= seen.add(entry.path("path").asText());
                if (!entry.path("type").asText().equals("directory")) {
                    addFileEntry(entry, "path", "oid", "oid");
                }
            }
            if (!page.link().matches(".*rel=\"?next.*")) {
                return;
            }
            Matcher next = NEXT_PAGE.matcher(page.link());
            if (!advanced || !next.find()) {
                throw notAHub();
            }
            query = next.group(1);
        }
        throw new HubException(
                Kind.FAILED,
                "the repository has more than " + MAX_FILES + " files",
                "download a part with hf download, and name the local folder");
    }

    /** A file's size and checksum, if they are known without another request. */
    Optional<RemoteFile> cachedMetadata(String file) {
        return files.getOrDefault(file, Optional.empty());
    }

    /**
     * Returns a file's size and checksum. Mirrors differ, so this tries the listing, then a HEAD request, then the tree
     * API.
     */
    RemoteFile metadata(String file) throws HubException {
        if (cachedMetadata(file).isEmpty()) {
            files.put(file, withRetries(() -> head(file)));
        }
        if (cachedMetadata(file).isEmpty()) {
            readTree();
        }
        return cachedMetadata(file)
                .orElseThrow(() -> new HubException(
                        Kind.FAILED,
                        http.hostAndPort() + " states no size and checksum of " + file + ", so it cannot be verified",
                        "set HF_ENDPOINT to another hub"));
    }

    /** Checks access with a HEAD request for one file, because the file listing of a gated model is public. */
    void requireAccess() throws HubException {
        String file = files.keySet().stream()
                .filter(listed -> name.isDataset()
                        ? HubData.isSafePath(listed)
                                && !listed.matches("(?i)\\..*|.*(readme|licen[cs]e).*|.*\\.(md|png|jpe?g|gif|svg|webp)")
                        : listed.matches("[\\w.-]+\\.(safetensors|json)"))
                .min(Comparator.comparing((String listed) -> listed.endsWith(".json"))
                        .thenComparing(listed -> listed))
                .orElse(RepositoryFiles.CONFIG);
        try (Response response = http.send("HEAD", path(file), ByteRange.ALL)) {
            if (response.status() >= 400) {
                throw httpError(response, file);
            }
        } catch (RetryableException e) {
            throw e.failure;
        }
    }

    private Optional<RemoteFile> head(String file) throws HubException, RetryableException {
        try (Response response = http.send("HEAD", path(file), ByteRange.ALL)) {
            if (response.status() == 401 || response.status() == 403) {
                throw httpError(response, file);
            }
            if (response.status() >= 400) {
                return Optional.empty();
            }
            String size = response.header("X-Linked-Size");
            String checksum = response.header("X-Linked-Etag");
            return RemoteFile.of(
                    file,
                    size.isEmpty() ? response.header("Content-Length") : size,
                    checksum.isEmpty() ? response.header("ETag") : checksum);
        }
    }

    /**
     * Requests a range of a file. The status is 206 for that range, 200 for the whole file, or 416 if the
     * range is unsatisfiable.
     */
    Response content(String file, ByteRange range) throws HubException, RetryableException {
        Response response = http.send("GET", path(file), range);
        if (response.status() == 200 || (range.isPartial() && (response.status() == 206 || response.status() == 416))) {
            return response;
        }
        try (response) {
            throw httpError(response, file);
        }
    }

    private String path(String file) {
        return "/" + name.repository() + "/resolve/" + name.revision() + "/"
                + URLEncoder.encode(file, StandardCharsets.UTF_8)
                        .replace("+", "%20")
                        .replace("%2F", "/");
    }

    private Page json(String path) throws HubException, RetryableException {
        try (Response response = http.send("GET", path, ByteRange.ALL)) {
            if (response.status() != 200) {
                throw httpError(response, "");
            }
            try (InputStream body = response.body()) {
                byte[] bytes = body.readNBytes(MAX_LISTING_BYTES);
                if (bytes.length
                        < Math.min(MAX_LISTING_BYTES, response.connection().getContentLengthLong())) {
                    throw new IOException("the answer ended early");
                }
                return new Page(JSON.readTree(bytes), response.header("Link"));
            } catch (JsonProcessingException e) {
                throw notAHub();
            } catch (IOException e) {
                throw http.connectionLost("the list of files", e);
            }
        }
    }

    HubHttp http() {
        return http;
    }

    private <T> T withRetries(Request<T> request) throws HubException {
        Retries retries = new Retries(settings, progress);
        while (true) {
            try {
                return request.send();
            } catch (RetryableException e) {
                retries.backOff(e);
            }
        }
    }

    private HubException notAHub() {
        return new HubException(
                Kind.NOT_FOUND,
                http.hostAndPort() + " does not answer like a Hugging Face hub",
                "check HF_ENDPOINT and the proxy settings");
    }

    /** @param file empty if the request was for the whole repository */
    private HubException httpError(Response response, String file) {
        String code = response.header("X-Error-Code");
        int status = response.status();
        boolean denied = status == 401 || status == 403;
        String tokenHint =
                http.hasToken() ? "check that your token (HF_TOKEN) is valid and may read it" : settings.tokenAdvice();
        if (code.equals("GatedRepo")) {
            return new HubException(
                    Kind.DENIED,
                    "the " + name.noun() + " is gated",
                    "request access on its page at " + http.hostAndPort() + "/" + name.repository() + ", then "
                            + tokenHint);
        }
        if (code.equals("RevisionNotFound")) {
            return new HubException(
                    Kind.NOT_FOUND,
                    "the repository on " + http.hostAndPort() + " has no revision " + name.revisionOrMain(),
                    "name one of its branches, tags or commits after the @");
        }
        if (file.isEmpty() && (denied || status == 404)) {
            return new HubException(
                    Kind.NOT_FOUND,
                    http.hostAndPort() + " has no public " + name.noun() + " of that name"
                            + (name.revision().isEmpty() ? "" : " and revision"),
                    "check the spelling, and for a private " + name.noun() + " " + tokenHint);
        }
        String reason =
                http.hostAndPort() + " refuses " + (file.isEmpty() ? "the request" : file) + " (HTTP " + status + ")";
        return denied
                ? new HubException(Kind.DENIED, reason, "if the " + name.noun() + " is gated or private, " + tokenHint)
                : new HubException(Kind.FAILED, reason, "try again later, or set HF_ENDPOINT to another hub");
    }
}
