package org.steelworks.data.finetune.row;

import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import org.steelworks.text.chat.InvalidConversation;

/** Reads the per-message loss-mask keys of the OpenAI, ms-swift, axolotl, torchtune and LLaMA-Factory formats. */
final class LossFlags {
    private static final String LOSS_WEIGHT = "loss_weight";
    private static final List<String> LOSS_KEYS =
            List.of("weight", "loss", "train", "training", "loss_mask", LOSS_WEIGHT);
    private static final String MASKED_KEY = "masked";
    private static final List<String> SPAN_KEYS = List.of("train_detail", "training_detail");

    private LossFlags() {}

    /** Parses a boolean in JSON, Python or spreadsheet notation. Returns empty for other values. */
    static Optional<Boolean> parseBoolean(RowValue value) {
        return switch (value.scalar().strip().toLowerCase(Locale.ROOT)) {
            case "true", "1", "1.0" -> Optional.of(true);
            case "false", "0", "0.0" -> Optional.of(false);
            default -> Optional.empty();
        };
    }

    /**
     * Applies a message's loss flags to its turn. Only assistant turns have a loss, so a flag that enables it for
     * another role is ignored.
     */
    static void apply(RowValue message, Turn turn) {
        for (RowValue flag : message.children()) {
            String name = flag.name();
            if (flag.isEmpty() || !(LOSS_KEYS.contains(name) || name.equals(MASKED_KEY) || SPAN_KEYS.contains(name))) {
                continue;
            }
            Optional<Boolean> hasLoss = SPAN_KEYS.contains(name)
                    ? commonSpanFlag(flag, turn)
                    : parseBoolean(flag).map(flagValue -> flagValue != name.equals(MASKED_KEY));
            if (hasLoss.equals(Optional.of(false))) {
                turn.excludeFromLoss();
                turn.trackMetadata(flag, Use.LOSS);
            } else if (turn.hasRole(Turn.ASSISTANT)) {
                if (hasLoss.isEmpty()) {
                    throw new InvalidConversation(
                            InvalidConversation.Cause.PARTIAL_LOSS,
                            flag.location(),
                            "is " + flag.excerpt(),
                            "0, 1, false or true for the whole answer, since partial weights are not supported");
                }
                turn.trackMetadata(flag, Use.LOSS);
            }
        }
    }

    /** Marks the weight that LLaMA-Factory gives every message of a pair as used, if it only says which are answers. */
    static void acceptDefault(RowValue message, Turn turn) {
        RowValue weight = message.field(LOSS_WEIGHT);
        if (weight != null && parseBoolean(weight).equals(Optional.of(turn.hasRole(Turn.ASSISTANT)))) {
            turn.trackMetadata(weight, Use.LOSS);
        }
    }

    /**
     * Returns the {@code train} flag common to all character spans, or empty if they differ. Text outside the spans
     * counts as {@code false}.
     */
    private static Optional<Boolean> commonSpanFlag(RowValue spans, Turn turn) {
        Set<Optional<Boolean>> values = new HashSet<>();
        long coveredChars = 0;
        for (RowValue span : spans.parsed().children()) {
            values.add(Optional.ofNullable(span.field("train")).flatMap(LossFlags::parseBoolean));
            coveredChars += span.node().path("end_offset").asLong()
                    - span.node().path("begin_offset").asLong()
                    + 1;
        }
        if (coveredChars < turn.content().codePoints().count()) {
            values.add(Optional.of(false));
        }
        return values.size() == 1 ? values.iterator().next() : Optional.empty();
    }
}
