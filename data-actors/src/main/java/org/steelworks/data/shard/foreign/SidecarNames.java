package org.steelworks.data.shard.foreign;

import java.nio.file.Path;
import java.util.regex.Pattern;

/** The names of the files that other tools write beside their tokens. {@link ArrayRule} recognizes such content. */
final class SidecarNames {
    /** GPT-NeoX, older releases of Megatron, and the cache of Megatron Core. */
    private static final Pattern SAMPLE_ORDER = Pattern.compile("(?s)(.*_indexmap_.*|(.*_)?(doc|sample|shuffle)_idx"
            + "|.*Dataset-.*(document|sample|shuffle|dataset)_index|[0-9a-f]{32}_(sample_)?index)\\.npy");

    private static final Pattern DATATROVE = Pattern.compile("(?s).*\\.ds\\.(index|metadata|loss)");
    private static final Pattern MASK = named("masks?");
    private static final Pattern OTHER_FIELD = named("labels?|label_(document|sentence)|token_type_ids|position_ids");
    /** The masks and columns of zeros and ones that exclude no text from the loss. */
    private static final Pattern NO_LOSS_MASK = Pattern.compile("(?is).*(attention|attn|special|type|segment|pad).*");

    private SidecarNames() {}

    /** Matches names that end with one of these words, before any split and number. */
    private static Pattern named(String words) {
        return Pattern.compile(
                "(?is)(.*[-_.])?(" + words + ")([-_.]train)?([-_.]part)?([-_.]?[0-9]{1,9}){0,2}\\.(npy|bin)");
    }

    static boolean isSampleOrder(Path file) {
        return matches(SAMPLE_ORDER, file);
    }

    static boolean describesDatatrove(Path file) {
        return matches(DATATROVE, file);
    }

    static boolean isLossMask(Path file) {
        return matches(MASK, file) && mayBeLossMask(file.getFileName().toString());
    }

    /** Whether the name is that of a tokenizer's or a collator's output other than the ids. */
    static boolean isOtherField(Path file) {
        return matches(MASK, file) || matches(OTHER_FIELD, file);
    }

    /** Whether a mask with this file name or column name may exclude text from the loss. */
    static boolean mayBeLossMask(String name) {
        return !NO_LOSS_MASK.matcher(name).matches();
    }

    private static boolean matches(Pattern pattern, Path file) {
        return pattern.matcher(file.getFileName().toString()).matches();
    }
}
