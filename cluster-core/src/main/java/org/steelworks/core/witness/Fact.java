package org.steelworks.core.witness;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import java.io.UncheckedIOException;
import org.steelworks.core.json.Mappers;

/**
 * One part of the journal's state, such as a job.
 *
 * @param key a job's id, or one of the constants
 * @param version grows with each change. It follows the wall clock, so it also orders the changes of a journal that was
 *     lost and those of its successor
 * @param content JSON
 */
public record Fact(String key, long version, String content) {
    /** The key of the {@link JournalMark}. No job's id has an underscore. */
    public static final String MARK = "_mark";

    /** The key of the record of devices. */
    public static final String DEVICES = "_devices";

    /** The key of the time at which the last restored backup was made. Its version is the time of the restore. */
    public static final String RESTORED = "_restored";

    public static Fact of(String key, long version, Object value) {
        try {
            return new Fact(key, version, Mappers.JSON.writeValueAsString(value));
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static boolean isOfAJob(String key) {
        return !key.startsWith("_");
    }

    public <T> T read(Class<T> type) throws JsonProcessingException {
        return Mappers.JSON
                .readerFor(type)
                .without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .readValue(content);
    }
}
