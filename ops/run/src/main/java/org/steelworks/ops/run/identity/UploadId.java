package org.steelworks.ops.run.identity;

import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.steelworks.core.digest.Sha256;

/**
 * Identifies an upload in the store. Both parts are hexadecimal, so they are safe in a path.
 *
 * @param space the owner's namespace, derived from the id of the API token
 * @param id a hash of the names and contents of the upload's files
 */
public record UploadId(String space, String id) {
    /** The name of the folder that holds all uploads. */
    public static final String FOLDER = "uploads";

    public static final String NAMESPACE_PATTERN = "[0-9a-f]{16}";
    public static final String ID = "[0-9a-f]{32}";

    private static final Pattern IN_PATH = Pattern.compile(FOLDER + "/(" + NAMESPACE_PATTERN + ")/(" + ID + ")");

    public UploadId {
        if (!space.matches(NAMESPACE_PATTERN) || !isId(id)) {
            throw new IllegalArgumentException("'" + space + "/" + id + "' is not the name of an upload");
        }
    }

    public static boolean isId(String text) {
        return text.matches(ID);
    }

    /** Returns the namespace of the API token with this id. */
    public static String namespaceOf(String token) {
        return Sha256.of(token).substring(0, 16);
    }

    /** The uploads whose paths occur in a text, such as a recipe. */
    public static Set<UploadId> findAll(String text) {
        return IN_PATH.matcher(text)
                .results()
                .map(match -> new UploadId(match.group(1), match.group(2)))
                .collect(Collectors.toSet());
    }
}
