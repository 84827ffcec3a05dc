package org.steelworks.ops.run.identity;

import java.util.Optional;
import java.util.regex.Pattern;
import org.steelworks.data.read.input.DisplayName;

/**
 * Decides whether an input is the one that the work began with. The content decides. The location matters only if a
 * content is unknown, and to tell an edited input from a replaced one.
 */
public final class InputRule {
    /** The part of an upload's path that depends on the cluster. The rest is derived from the content. */
    private static final Pattern UPLOAD_PREFIX =
            Pattern.compile("^/.*/" + UploadId.FOLDER + "/" + UploadId.NAMESPACE_PATTERN + "/");

    /**
     * An input at one time.
     *
     * @param location an absolute path, a URL or another name
     * @param digest empty if the content is unknown
     */
    public record Version(String location, Optional<String> digest) {}

    public enum Verdict {
        /** The content is the same, or nothing speaks against that. */
        SAME,
        /** The same location has other content. */
        EDITED,
        /** The input is there, but its content cannot be read. */
        UNREADABLE,
        /** Another location has other content. */
        REPLACED,
        /** A file of the same name is in another folder, and a content is unknown. */
        MOVED,
        /** The input has another name, and a content is unknown. */
        UNKNOWN
    }

    /** @param name what the user calls the input, such as a recipe key or an option */
    public record Finding(String name, Verdict verdict, String recordedLocation, String location) {
        /** Whether the user asks for another input than the work began with. */
        public boolean isOtherInput() {
            return verdict == Verdict.REPLACED || verdict == Verdict.UNKNOWN;
        }

        public String describe() {
            String input = location.isEmpty() ? name : name + " " + DisplayName.of(location);
            String original = (recordedLocation.isEmpty() ? "the one" : DisplayName.of(recordedLocation))
                    + " that the run began with";
            return switch (verdict) {
                case SAME -> input + " is unchanged";
                case EDITED -> input + " has changed since this run began";
                case UNREADABLE -> input + " cannot be read, so it may have changed since this run began";
                case REPLACED -> input + " differs from " + original;
                case MOVED, UNKNOWN -> input + " cannot be compared with " + original;
            };
        }
    }

    private InputRule() {}

    /** @param exists whether anything is at the current location. A missing original passes, also after a move */
    public static Finding compare(String name, Version recorded, Version current, boolean exists) {
        return new Finding(name, verdict(recorded, current, exists), recorded.location(), current.location());
    }

    private static Verdict verdict(Version recorded, Version current, boolean exists) {
        boolean inPlace = isSameLocation(recorded.location(), current.location());
        if (recorded.digest().isPresent() && current.digest().isPresent()) {
            if (recorded.digest().equals(current.digest())) {
                return Verdict.SAME;
            }
            return inPlace ? Verdict.EDITED : Verdict.REPLACED;
        }
        if (inPlace) {
            return exists && recorded.digest().isPresent() ? Verdict.UNREADABLE : Verdict.SAME;
        }
        if (!fileName(recorded.location()).equals(fileName(current.location()))) {
            return Verdict.UNKNOWN;
        }
        return exists ? Verdict.MOVED : Verdict.SAME;
    }

    public static boolean isSameLocation(String first, String second) {
        return portable(first).equals(portable(second));
    }

    private static String portable(String location) {
        return UPLOAD_PREFIX.matcher(location).replaceFirst("upload:");
    }

    /** Only a local folder can be moved, so any other location counts as a whole. */
    private static String fileName(String location) {
        String name = portable(location);
        return name.startsWith("/") ? name.substring(name.lastIndexOf('/') + 1) : name;
    }
}
