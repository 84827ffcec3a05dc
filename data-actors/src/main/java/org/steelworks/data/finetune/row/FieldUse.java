package org.steelworks.data.finetune.row;

/**
 * Records how one field of a dataset row was used.
 *
 * @param field its path without list indexes, such as {@code messages[].name}
 * @param use null if the field was not used
 * @param example an excerpt of the value if it was not used, the cause of an {@link Use#UNREAD_CALL}, otherwise empty
 * @param omittedAs the use that the chat template denied the field, or null
 */
public record FieldUse(String field, Use use, String example, Use omittedAs) {
    FieldUse(String field, Use use, String example) {
        this(field, use, example, null);
    }
}
