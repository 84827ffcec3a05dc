package org.steelworks.ops.admin.backup;

/**
 * A job or a path that a backup lacks, wholly or in part.
 *
 * @param text one sentence that names it and gives the reason
 * @param isFault whether the backup should have had it. A job with its own {@code --dir}, for example, is no fault
 */
public record Omission(String text, boolean isFault) {}
