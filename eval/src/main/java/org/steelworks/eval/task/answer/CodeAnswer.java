package org.steelworks.eval.task.answer;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.text.PythonText;

/** Extracts the Python function body from a response to a HumanEval problem. */
public final class CodeAnswer {
    private static final String NAME_AND_ARGUMENTS = ".*?:\\n";
    /** Matches up to the first unindented line. */
    private static final String BODY = "(.*?)(?:\\n(?!\\n*(?:  |\\t))|$)";

    private static final Pattern ANY_FUNCTION = pattern("def" + NAME_AND_ARGUMENTS + BODY);

    private CodeAnswer() {}

    /**
     * @param response the generated text
     * @param function the name of the requested function
     */
    public static ExtractedAnswer of(String response, String function) {
        String signature = "def[" + PythonSource.SPACE + "]+" + Pattern.quote(function) + NAME_AND_ARGUMENTS;
        Matcher fenced =
                pattern("```(?:[Pp]ython\\n)?.*?" + signature + "(.*?)\\n```").matcher(response);
        if (fenced.find()) {
            return new ExtractedAnswer(fenced.group(1), "function in a code block");
        }
        Matcher named = pattern(signature + BODY).matcher(response);
        if (named.find()) {
            return new ExtractedAnswer(named.group(1), "function");
        }
        Matcher other = ANY_FUNCTION.matcher(response);
        if (other.find()) {
            return new ExtractedAnswer(other.group(1), "function of another name");
        }
        return PythonText.strip(response).isEmpty()
                ? new ExtractedAnswer(response, Similarity.NONE)
                : new ExtractedAnswer(PythonSource.indent(response, "    "), "whole answer as the body");
    }

    private static Pattern pattern(String text) {
        return Pattern.compile(text, Pattern.DOTALL | Pattern.UNIX_LINES);
    }
}
