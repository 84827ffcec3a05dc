package org.steelworks.eval.task;

import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.steelworks.eval.task.answer.PythonSource;
import org.steelworks.text.PythonText;

/**
 * A HumanEval problem: a Python function to complete.
 *
 * @param id the task id, such as HumanEval/0
 * @param prompt the program up to the function body, including the signature and docstring
 * @param function the function's name
 * @param solution a correct function body
 * @param test code that defines {@code check}, which takes the function as its argument
 */
public record CodeProblem(String id, String prompt, String function, String solution, String test) {
    private static final Pattern DOCSTRING = Pattern.compile("(?:\"\"\"|''')(.*?)(?:\"\"\"|''')", Pattern.DOTALL);

    public CodeProblem {
        if (!function.matches("[A-Za-z_][A-Za-z_0-9]*")
                || !signature(prompt, function).find()
                || !DOCSTRING.matcher(prompt).find()) {
            throw new IllegalArgumentException(
                    id + ": the prompt needs a line  def " + function + "(…):  and a description in triple quotes");
        }
    }

    /** The problem statement: the docstring followed by the program to complete. */
    public String text() {
        Matcher docstring = DOCSTRING.matcher(prompt);
        return docstring.find()
                ? Arrays.stream(docstring.group(1).split("\n", -1))
                        .map(PythonText::strip)
                        .collect(Collectors.joining("\n", "", "\n" + prompt))
                : prompt;
    }

    /**
     * Builds the user message.
     *
     * @param text the problem statement, possibly truncated at the start
     */
    public String question(String text) {
        Matcher signature = signature(prompt, function);
        return "Write a Python function `" + (signature.find() ? signature.group(1) : function)
                + "` to solve the following problem:\n" + text;
    }

    private static Matcher signature(String prompt, String function) {
        String space = "[" + PythonSource.SPACE + "]";
        return Pattern.compile("def" + space + "+(" + function + ".*?):" + space + "*\\n", Pattern.UNIX_LINES)
                .matcher(prompt);
    }

    /** Builds a test program that raises no exception if the body is correct. */
    public String program(String body) {
        return prompt + body + "\n" + test + "\ncheck(" + function + ")";
    }
}
