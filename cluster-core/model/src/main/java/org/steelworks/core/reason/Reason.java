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
 * Why something happened. Programs decide on the code, never on the sentence.
 *
 * @param code the key of a {@link ReasonCode}
 * @param literal the text of a {@link #plain} reason, otherwise empty
 * @param arguments what fills the placeholders of the code's sentence
 * @param details further facts for a reader who wants the internals
 */
public record Reason(String code, String literal, List<Reason> arguments, List<Reason> details) {
    /** There is nothing to say. */
    public static final Reason NONE = plain("");

    private static final Pattern PLACEHOLDER = Pattern.compile("\\{(\\d)(?::([a-z ]+))?}");

    public Reason {
        Objects.requireNonNull(code, "code");
        Objects.requireNonNull(literal, "literal");
        arguments = List.copyOf(arguments);
        details = List.copyOf(details);
    }

    /** A text that is the same in all languages: a name, a number, or the message of an exception. */
    public static Reason plain(String text) {
        return new Reason(ReasonCode.TEXT.key(), String.valueOf(text), List.of(), List.of());
    }

    /** Several reasons of equal rank, without those that are empty. */
    public static Reason all(List<Reason> reasons) {
        List<Reason> given =
                reasons.stream().filter(reason -> !reason.isEmpty()).toList();
        return given.isEmpty() ? NONE : given.size() == 1 ? given.get(0) : ReasonCode.LIST.of(given.toArray());
    }

    /** This reason and then another one of equal rank. */
    public Reason and(Reason other) {
        return all(List.of(this, other));
    }

    /** The same with one more detail, unless it is empty or there already. */
    public Reason with(Reason detail) {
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

    /** The same without details, also in its arguments. */
    public Reason summary() {
        return new Reason(code, literal, arguments.stream().map(Reason::summary).toList(), List.of());
    }

    /** Everything that {@link #summary} leaves out. */
    public List<Reason> allDetails() {
        return Stream.concat(arguments.stream().flatMap(argument -> argument.allDetails().stream()), details.stream())
                .toList();
    }

    /** The sentence and its details in English, for logs and for the text fields of files and of the API. */
    public String english() {
        return render(ReasonCode::english, "; ");
    }

    /** The sentence and its details in the language of {@code sentences}. An unknown code is shown with its arguments. */
    public String render(Function<ReasonCode, String> sentences, String separator) {
        List<String> values =
                arguments.stream().map(one -> one.render(sentences, separator)).toList();
        ReasonCode kind = ReasonCode.find(code).orElse(null);
        StringBuilder text = new StringBuilder();
        if (kind == null) {
            text.append(code).append(' ').append(values);
        } else if (kind == ReasonCode.TEXT) {
            text.append(literal);
        } else if (kind == ReasonCode.LIST) {
            text.append(String.join(separator, values));
        } else {
            text.append(PLACEHOLDER
                    .matcher(sentences.apply(kind))
                    .replaceAll(found -> Matcher.quoteReplacement(fill(found, values))));
        }
        details.forEach(detail -> text.append(separator).append(detail.render(sentences, separator)));
        return text.toString();
    }

    private static String fill(MatchResult placeholder, List<String> values) {
        int index = Integer.parseInt(placeholder.group(1));
        String value = index < values.size() ? values.get(index) : "?";
        String noun = placeholder.group(2);
        return noun == null ? value : value + " " + noun + (value.equals("1") ? "" : "s");
    }

    @Override
    public String toString() {
        return english();
    }
}
