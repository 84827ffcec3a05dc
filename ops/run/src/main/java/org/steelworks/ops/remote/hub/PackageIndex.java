package org.steelworks.ops.remote.hub;

import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.core.hub.HubException;
import org.steelworks.ops.remote.hub.HubHttp.Response;
import org.steelworks.ops.remote.hub.HubHttp.RetryableException;

/** Downloads files with known checksums from a Python package index (PEP 503). Not thread-safe. */
public final class PackageIndex {
    private static final int MAX_PAGE_BYTES = 32 << 20;
    private static final Pattern LINK = Pattern.compile("(?i)\\shref\\s*=\\s*[\"']?([^\"'\\s>#]+)");
    private static final Pattern CREDENTIALS = Pattern.compile("(?<=://)([^/]*)@");

    private final HubSettings settings;
    private final String setting;
    private final HubHttp http;

    /**
     * Checks the address, but sends no request.
     *
     * @param address may contain a user and password, which no message shows
     * @param setting where the user has configured the address
     */
    public PackageIndex(HubSettings settings, String address, String setting) throws HubException {
        this.settings = settings;
        this.setting = setting;
        Matcher credentials = CREDENTIALS.matcher(address);
        Optional<String> login =
                credentials.find() ? Optional.of(basicAuthHeader(credentials.group(1))) : Optional.empty();
        URI urlWithoutCredentials = httpAddress(
                        URI.create(""), credentials.replaceFirst("").replaceFirst("/+$", ""))
                .orElseThrow(() -> failure(
                        setting + " is not an http or https address",
                        "correct it, and percent-encode special characters in a password"));
        this.http = new HubHttp(settings, new Origin(urlWithoutCredentials, login, "package index", setting, ""));
    }

    private static String basicAuthHeader(String login) {
        String decoded = URLDecoder.decode(
                login.replaceAll("%(?!\\p{XDigit}{2})", "%25").replace("+", "%2B"), StandardCharsets.UTF_8);
        return "Basic "
                + Base64.getEncoder()
                        .encodeToString(
                                (login.contains(":") ? decoded : decoded + ":").getBytes(StandardCharsets.UTF_8));
    }

    private static Optional<URI> httpAddress(URI base, String link) {
        try {
            return Optional.of(base.resolve(new URI(link)))
                    .filter(address ->
                            HubHttp.isHttp(address) && address.getHost() != null && address.getPort() <= 0xffff);
        } catch (URISyntaxException e) {
            return Optional.empty();
        }
    }

    /** The host and port. */
    public String name() {
        return http.hostAndPort();
    }

    /** The address of a wheel, from the page of its project. */
    public URI locate(String wheel, HubProgress progress) throws HubException {
        String project = wheel.split("-", 2)[0].replace('_', '-');
        URI page = URI.create(http.origin().address() + "/" + project + "/");
        Retries retries = new Retries(settings, progress);
        while (true) {
            try (Response response = get(page, wheel, ByteRange.ALL)) {
                return link(response, wheel).orElseThrow(() -> notOffered(wheel, ""));
            } catch (RetryableException e) {
                retries.backOff(e);
            }
        }
    }

    private Optional<URI> link(Response page, String wheel) throws RetryableException {
        try {
            URI base = URI.create(page.connection().getURL().toString());
            return LINK.matcher(new String(page.body().readNBytes(MAX_PAGE_BYTES), StandardCharsets.UTF_8))
                    .results()
                    .flatMap(link -> httpAddress(base, link.group(1).replace("&amp;", "&")).stream())
                    .filter(address -> address.getPath().endsWith("/" + wheel))
                    .findFirst();
        } catch (IOException e) {
            throw http.connectionLost(wheel, e);
        }
    }

    /**
     * Downloads a file, or resumes an earlier download. The target appears once size and checksum are verified.
     *
     * @param onProgress receives the number of the file's bytes that are on disk
     */
    public void download(
            URI address, Path target, long size, String sha256, HubProgress progress, LongConsumer onProgress)
            throws IOException {
        String name = target.getFileName().toString();
        new BlobDownload(
                        settings,
                        http,
                        range -> get(address, name, range),
                        target,
                        target.resolveSibling(name + ".lock"),
                        new RemoteFile(name, size, sha256),
                        progress,
                        onProgress)
                .run();
    }

    private Response get(URI address, String wheel, ByteRange range) throws HubException, RetryableException {
        Response response = http.send("GET", address, range);
        int status = response.status();
        if (status == 200 || status == 206) {
            return response;
        }
        response.close();
        throw status == 401 || status == 403
                ? failure(
                        name() + " denies access (HTTP " + status + ")",
                        "write a valid login into " + setting + ", as in https://user:password@host/simple")
                : notOffered(wheel, " (HTTP " + status + ")");
    }

    private HubException notOffered(String wheel, String detail) {
        return failure(
                name() + " does not offer " + wheel + detail,
                "set " + setting
                        + (wheel.contains("+") ? " to an index that has this file" : " to a full mirror of PyPI"));
    }

    private static HubException failure(String reason, String advice) {
        return new HubException(HubException.Kind.FAILED, reason, advice);
    }
}
