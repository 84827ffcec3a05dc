package org.steelworks.data.finetune.column;

import java.util.List;

/**
 * What scoring needs to know about the column of a table's answers.
 *
 * @param isUnlabelled whether all sampled cells are empty or -1, as in a test split whose labels are not public
 * @param classNames the declared names in the order of their numbers, or an empty list
 * @param furtherReferences other columns with accepted answers
 */
public record AnswerColumn(
        String name, boolean isClass, boolean isUnlabelled, List<String> classNames, List<String> furtherReferences) {}
