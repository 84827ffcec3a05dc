package org.steelworks.eval.task;

import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.steelworks.eval.task.answer.PythonSource;
import org.steelworks.text.PythonText;

/**
 * A Python function to write, as HumanEval has them.
 *
 * @param id such as HumanEval/0
 * @param prompt the program up to the function's body: its head, and a description in triple quotes
 * @param function its name
 * @param solution a right body
 * @param test defines {@code check}, which is given the function
 */
public record CodeProblem(String id, String prompt, String function, String solution, String test) {
    private static final Pattern DESCRIPTION = Pattern.compile("(?:\"\"\"|''')(.*?)(?:\"\"\"|''')", Pattern.DOTALL);

    public CodeProblem {
        if (!function.matches("[A-Za-z_][A-Za-z_0-9]*")
                || !head(prompt, function).find()
                || !DESCRIPTION.matcher(prompt).find()) {
            throw new IllegalArgumentException(
                    id + ": the prompt needs a line  def " + function + "(…):  and a description in triple quotes");
        }
    }

    /** What is asked: the description, and the program to go on with. */
    public String text() {
        Matcher description = DESCRIPTION.matcher(prompt);
        return description.find()
                ? Arrays.stream(description.group(1).split("\n", -1))
                        .map(PythonText::strip)
                        .collect(Collectors.joining("\n", "", "\n" + prompt))
                : prompt;
    }

    /**
     * What the user says in the chat.
     *
     * @param text of the problem, or its end
     */
    public String question(String text) {
        Matcher head = head(prompt, function);
        return "Write a Python function `" + (head.find() ? head.group(1) : function)
                + "` to solve the following problem:\n" + text;
    }

    private static Matcher head(String prompt, String function) {
        String space = "[" + PythonSource.SPACE + "]";
        return Pattern.compile("def" + space + "+(" + function + ".*?):" + space + "*\\n", Pattern.UNIX_LINES)
                .matcher(prompt);
    }

    /** A program that raises nothing where the body is right. */
    public String program(String body) {
        return prompt + body + "\n" + test + "\ncheck(" + function + ")";
    }
}
