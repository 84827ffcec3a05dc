package org.steelworks.core.reason;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A structured explanation of why something happened. Code must branch on {@code code}, never on the rendered text.
 *
 * @param code the key of a {@link ReasonCode}
 * @param literal the text of a {@link #plain} reason, otherwise empty
 * @param arguments the values for the placeholders in the code's message
 * @param details additional technical details
 */
public record Reason(String code, String literal, List<Reason> arguments, List<Reason> details) {
    /** The empty reason. */
    public static final Reason NONE = plain("");

    private static final Pattern NAME_OR_NUMBER = Pattern.compile("\\p{Graph}{0,100}");
    private static final Pattern PLACEHOLDER = Pattern.compile("\\{(\\d)(?::([a-z ]+))?}");

    public Reason {
        Objects.requireNonNull(code, "code");
        Objects.requireNonNull(literal, "literal");
        arguments = List.copyOf(arguments);
        details = List.copyOf(details);
    }

    /** Wraps text that is not translated: a name, a number, or an exception's message. */
    public static Reason plain(String text) {
        return new Reason(ReasonCode.TEXT.key(), String.valueOf(text), List.of(), List.of());
    }

    /** Combines reasons into a list, skipping empty ones. */
    public static Reason combine(List<Reason> reasons) {
        List<Reason> nonEmpty =
                reasons.stream().filter(reason -> !reason.isEmpty()).toList();
        return nonEmpty.isEmpty()
                ? NONE
                : nonEmpty.size() == 1 ? nonEmpty.get(0) : ReasonCode.LIST.of(nonEmpty.toArray());
    }

    /** Combines this reason and another into a list. */
    public Reason and(Reason other) {
        return combine(List.of(this, other));
    }

    /** Returns the reasons that {@link #combine} has joined, or else this one unless it is empty. */
    public List<Reason> items() {
        if (is(ReasonCode.LIST)) {
            return arguments.stream()
                    .flatMap(argument -> argument.items().stream())
                    .toList();
        }
        return isEmpty() ? List.of() : List.of(this);
    }

    /** Returns a copy with the detail appended, unless the detail is empty or already present. */
    public Reason withDetail(Reason detail) {
        return detail.isEmpty() || details.contains(detail)
                ? this
                : new Reason(
                        code,
                        literal,
                        arguments,
                        Stream.concat(details.stream(), Stream.of(detail)).toList());
    }

    public boolean is(ReasonCode kind) {
        return code.equals(kind.key());
    }

    @JsonIgnore
    public boolean isEmpty() {
        return equals(NONE);
    }

    /** Returns a copy with all details removed, including those of the arguments. */
    public Reason summary() {
        return new Reason(code, literal, arguments.stream().map(Reason::summary).toList(), List.of());
    }

    /** Returns the details of this reason and of its arguments, which {@link #summary} omits. */
    public List<Reason> allDetails() {
        return Stream.concat(arguments.stream().flatMap(argument -> argument.allDetails().stream()), details.stream())
                .toList();
    }

    /** Renders the message and its details in English, for logs and for text fields in files and the API. */
    public String english() {
        return render(ReasonCode::english, "; ");
    }

    /**
     * Renders the message and its details with the given localized templates. An unknown code is shown with its
     * arguments.
     */
    public String render(Function<ReasonCode, String> templates, String separator) {
        List<String> values = arguments.stream()
                .map(argument -> argument.render(templates, separator))
                .toList();
        ReasonCode kind = ReasonCode.find(code).orElse(null);
        StringBuilder text = new StringBuilder();
        switch (kind) {
            case null -> text.append(code).append(' ').append(values);
            case TEXT -> text.append(literal);
            case LIST -> text.append(String.join(separator, values));
            default ->
                text.append(PLACEHOLDER
                        .matcher(templates.apply(kind))
                        .replaceAll(match -> Matcher.quoteReplacement(fill(match, values))));
        }
        details.forEach(detail -> text.append(separator).append(detail.render(templates, separator)));
        return text.toString();
    }

    private static String fill(MatchResult placeholder, List<String> values) {
        int index = Integer.parseInt(placeholder.group(1));
        String value = index < values.size() ? values.get(index) : "?";
        String noun = placeholder.group(2);
        return noun == null ? value : value + " " + noun + (value.equals("1") ? "" : "s");
    }

    /** Returns this reason without the texts that could quote a job's data. Names and numbers stay. */
    public Reason withoutFreeText() {
        return new Reason(
                code,
                NAME_OR_NUMBER.matcher(literal).matches() ? literal : "[hidden]",
                arguments.stream().map(Reason::withoutFreeText).toList(),
                details.stream().map(Reason::withoutFreeText).toList());
    }

    @Override
    public String toString() {
        return english();
    }
}
