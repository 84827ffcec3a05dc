package org.steelworks.data.read.format;

import com.ibm.icu.text.FilteredNormalizer2;
import com.ibm.icu.text.Normalizer2;
import com.ibm.icu.text.UnicodeSet;
import org.steelworks.data.read.record.RawRecord;

/** Steps that all Steel-LLM data sets share: field normalization, the minimum length filter and the chat template. */
public final class SourceText {
    /** Shortest text kept, in code points. */
    static final int MIN_LENGTH = 20;

    public static final String TOO_SHORT = "text shorter than 20 characters";
    static final String SYSTEM_TURN = "<|im_start|>system\nYou are a helpful assistant.<|im_end|>\n";
    static final String TURN_END = "<|im_end|>\n";

    /** Steel-LLM used Unicode 14, so newer characters are not normalized. */
    private static final Normalizer2 NFKC =
            new FilteredNormalizer2(Normalizer2.getNFKCInstance(), new UnicodeSet("[:age=14.0:]").freeze());

    private SourceText() {}

    /** Applies NFKC and removes carriage returns. */
    static String clean(String field) {
        String normalized = isAscii(field) ? field : NFKC.normalize(field);
        return normalized.indexOf('\r') < 0 ? normalized : normalized.replace("\r", "");
    }

    static RawRecord keepIfLongEnough(String text) {
        return text.codePointCount(0, text.length()) < MIN_LENGTH
                ? new RawRecord.Skipped(TOO_SHORT)
                : new RawRecord.Text(text);
    }

    static String turn(String role, String content) {
        return "<|im_start|>" + role + "\n" + content + TURN_END;
    }

    private static boolean isAscii(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) >= 0x80) {
                return false;
            }
        }
        return true;
    }
}
