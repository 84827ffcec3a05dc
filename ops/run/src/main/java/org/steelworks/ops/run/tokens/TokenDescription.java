package org.steelworks.ops.run.tokens;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.steelworks.core.json.SnakeCase;
import org.steelworks.core.spec.ModelSpec;

/**
 * The tokens of a pretraining run. An absent token is -1.
 *
 * @param tokenizer the tokenizer's folder, or null if this machine has no copy of it
 * @param tokenizerFrom where it was found: {@code model.tokenizer}, {@code model.init} or {@code shards}
 * @param size the number of ids that the tokenizer has
 * @param eosId the token that ends a document
 * @param otherEndIds further tokens at which the starting model stops
 * @param ignoreIndex the target that the loss ignores
 * @param texts the quoted text of each of these tokens, if the tokenizer is known
 */
@SnakeCase
@JsonInclude(JsonInclude.Include.NON_NULL)
public record TokenDescription(
        String tokenizer,
        String tokenizerFrom,
        String tokenizerDigest,
        int size,
        int bosId,
        int eosId,
        List<Integer> otherEndIds,
        int padId,
        int ignoreIndex,
        @JsonIgnore Map<Integer, String> texts) {
    /**
     * Returns the model with these ids. Checkpoints store them, and generation and exports read them there. The
     * embedding keeps its padding row only if that token does nothing but pad, because the row never learns.
     */
    ModelSpec applyTo(ModelSpec model) {
        int row = model.blocks().paddingRow();
        boolean onlyPads = row == padId && row != eosId && row != bosId;
        return model.toBuilder()
                .blocks(model.blocks().withPaddingRow(onlyPads ? row : -1))
                .tokenIds(bosId, eosId)
                .recordedIds(padId, otherEndIds)
                .build();
    }

    /** Returns the description as rows of a label and its text. */
    public Map<String, String> rows() {
        Map<String, String> rows = new LinkedHashMap<>();
        rows.put(
                "tokenizer",
                String.format(
                        Locale.ROOT,
                        "%,d ids, %s",
                        size,
                        tokenizer == null
                                ? "digest " + tokenizerDigest + "; its files are not on this machine"
                                : tokenizer + " (from " + tokenizerFrom + ")"));
        rows.put("  begin token", name(bosId));
        rows.put(
                "  end token",
                name(eosId)
                        + otherEndIds.stream().map(id -> ", also " + name(id)).collect(Collectors.joining()));
        rows.put("  padding token", name(padId));
        rows.put(
                "  ignored target",
                (ignoreIndex < 0 || ignoreIndex >= size ? "none" : name(ignoreIndex)) + " (train.ignore_index: "
                        + ignoreIndex + ")");
        return rows;
    }

    private String name(int id) {
        return id < 0 ? "none" : id + (texts.containsKey(id) ? " " + texts.get(id) : "");
    }
}
