package org.steelworks.core.hub;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.steelworks.core.digest.Sha256;

/**
 * Data on a hub, written {@code hf://datasets/owner/name[@revision][/path]}.
 *
 * <p>Commands read it through a <em>view</em>: a folder in the cache with links to exactly the selected files. The
 * snapshot folder is not suitable, because its content depends on what other commands and tools have downloaded.
 *
 * @param path a file, folder, pattern, configuration or split; empty for the whole repository
 */
public record HubData(HubName name, String path) {
    private static final String SCHEME = "hf://";
    private static final Pattern URL =
            Pattern.compile("hf://datasets/([^/@]+/[^/@]+(?:@(?:refs/(?:convert|pr)/)?[^/]+)?)(?:/(.*))?");
    private static final Pattern VIEW =
            Pattern.compile(".*?/datasets--([^/]+?)--([^/]+)/steelworks/([0-9a-f]{40})/[^/]+/\\2(/.*)?");

    public static boolean isUrl(String text) {
        return text.startsWith(SCHEME);
    }

    /** @throws IllegalArgumentException if the text has another form; the message completes "the value is" */
    public static HubData parse(String text) {
        Matcher url = URL.matcher(text);
        if (url.matches()) {
            Optional<HubName> name = HubName.parse(url.group(1).replaceAll("%2[Ff]", "/"));
            String path = url.group(2) == null ? "" : url.group(2).replaceFirst("/$", "");
            if (name.isPresent() && (path.isEmpty() || isSafePath(path))) {
                return new HubData(
                        new HubName(
                                "datasets/" + name.get().repository(),
                                name.get().revision()),
                        path);
            }
        }
        throw new IllegalArgumentException("not of the form hf://datasets/owner/name[@revision][/path]");
    }

    /** Whether a relative path is printable and stays inside its folder. */
    public static boolean isSafePath(String path) {
        return path.chars().noneMatch(Character::isISOControl)
                && Stream.of(path.split("/", -1)).noneMatch(Set.of("", ".", "..")::contains);
    }

    /** Parses a URL that was converted to a path, which collapses its double slash. */
    public static Optional<HubData> fromPath(Path path) {
        return path.startsWith("hf:/datasets")
                ? Optional.of(parse(path.toString().replaceFirst("/", "//")))
                : Optional.empty();
    }

    /** The inverse of {@link #localPath}; empty for a path outside a view. */
    public static Optional<HubData> ofLocalPath(String path) {
        Matcher view = VIEW.matcher(path);
        return view.matches() ? Optional.of(parse(view.replaceFirst("hf://datasets/$1/$2@$3$4"))) : Optional.empty();
    }

    /** The folder with all views of a snapshot. */
    public static Path views(Path snapshot) {
        return snapshot.getParent().resolveSibling("steelworks").resolve(snapshot.getFileName());
    }

    /** The folder of one view. */
    public Path view(Path snapshot, DataPart part) {
        String digest = Sha256.of(
                List.of(path, part.tasks(), part.split(), part.fewShot()).toString());
        return views(snapshot).resolve(part.kind().name().toLowerCase(Locale.ROOT) + "-" + digest.substring(0, 12));
    }

    /** The file or folder to read. It ends as the URL does, because outputs are named after their inputs. */
    public Path localPath(Path snapshot, DataPart part) {
        return view(snapshot, part)
                .resolve(Path.of(name.repository()).getFileName())
                .resolve(path);
    }

    public HubData withRevision(String revision) {
        return new HubData(name.withRevision(revision), path);
    }

    @Override
    public String toString() {
        return SCHEME + name.withRevision(name.revision().replace("/", "%2F")) + (path.isEmpty() ? "" : "/" + path);
    }
}
