package org.steelworks.ops.run.tokens;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.data.shard.format.InvalidShard;
import org.steelworks.ops.run.tokens.TokenSources.Start;
import org.steelworks.ops.run.tokens.TokenSources.StartTokenizer;

/**
 * Checks that a teacher and its student mean the same token by each id. They may differ in their chat templates, padding
 * rows and padding tokens, and in a reserved id that one of them has put to use, as instruction-tuned models do. They may
 * also choose other end tokens, which {@link org.steelworks.core.spec.EndTokenMove} corrects in the loss.
 * Any other token that only one of them has is refused: the teacher could not read it, or the student could not
 * learn it.
 */
final class TeacherTokenRule {
    private static final Pattern RESERVED = Pattern.compile(
            "(?i)[<\\[]\\|?(reserved|unused|control|extra_id|placeholder|dummy|special)\\D{0,20}\\d+\\|?[>\\]]");
    private static final String REMEDY =
            "Choose a teacher with the student's tokenizer, or train on its answers, which steel sample writes";

    /**
     * What is known of the student's tokens.
     *
     * @param ids the number of ids that its data may have
     */
    record Student(Optional<KnownTokenizer> tokenizer, Optional<String> digest, int ids) {}

    private TeacherTokenRule() {}

    /** Returns a warning about a difference that does not prevent training, or about a missing tokenizer. */
    static Optional<String> check(Start teacher, Student student) throws InvalidShard {
        Optional<String> warning =
                student.tokenizer().isPresent() && teacher.loadedTokenizer().isPresent()
                        ? compareTokens(
                                teacher,
                                teacher.loadedTokenizer().get(),
                                student.tokenizer().get())
                        : compareDigests(teacher, student);
        if (student.ids() > teacher.spec().vocabSize()) {
            throw new InvalidShard(FixedRecipeKeys.TEACHER + " " + teacher.path() + " has vocab_size "
                    + teacher.spec().vocabSize() + ", but the student has token ids up to " + (student.ids() - 1) + ". "
                    + REMEDY);
        }
        return warning;
    }

    private static Optional<String> compareTokens(Start start, KnownTokenizer teacher, KnownTokenizer student)
            throws InvalidShard {
        int[] differing = IntStream.rangeClosed(0, Math.max(teacher.largestId(), student.largestId()))
                .filter(id -> !Arrays.equals(
                        teacher.bytes().apply(id), student.bytes().apply(id)))
                .toArray();
        for (int id : differing) {
            if (!isReserved(teacher, id) && !isReserved(student, id)) {
                throw new InvalidShard(conflict(start) + ": " + contrast(id, teacher, student) + ". " + REMEDY);
            }
        }
        return Arrays.stream(differing)
                .mapToObj(id -> "the two tokenizers differ in reserved ids, of which one model knows nothing ("
                        + differing.length + " in all). The first: " + contrast(id, teacher, student))
                .findFirst();
    }

    private static boolean isReserved(KnownTokenizer tokenizer, int id) {
        return RESERVED.matcher(new String(tokenizer.bytes().apply(id), UTF_8)).matches();
    }

    private static String contrast(int id, KnownTokenizer teacher, KnownTokenizer student) {
        return "token " + id + " is " + (teacher.has(id) ? teacher.quoted(id) : "absent") + " in the teacher and "
                + (student.has(id) ? student.quoted(id) : "absent") + " in the student";
    }

    private static Optional<String> compareDigests(Start teacher, Student student) throws InvalidShard {
        Optional<String> own = teacher.tokenizer() instanceof StartTokenizer.DigestOnly recorded
                ? Optional.of(recorded.digest())
                : teacher.loadedTokenizer().map(KnownTokenizer::digest);
        Optional<String> other = student.digest().or(() -> student.tokenizer().map(KnownTokenizer::digest));
        if (own.isEmpty() || other.isEmpty()) {
            return Optional.of("the " + (own.isEmpty() ? "teacher" : "student")
                    + " has no tokenizer on this machine, so the two cannot be compared");
        }
        if (own.equals(other)
                || teacher.loadedTokenizer()
                        .filter(tokenizer -> tokenizer.hasDigest().test(other.get()))
                        .isPresent()
                || student.tokenizer()
                        .filter(tokenizer -> tokenizer.hasDigest().test(own.get()))
                        .isPresent()) {
            return Optional.empty();
        }
        throw new InvalidShard(conflict(teacher) + " (digests " + own.get() + " and " + other.get() + "). " + REMEDY
                + ". If the two differ only in their end or padding token, "
                + (student.tokenizer().isEmpty()
                        ? "name that of the shards in model.tokenizer"
                        : "export the teacher with its tokenizer"));
    }

    private static String conflict(Start teacher) {
        return FixedRecipeKeys.TEACHER + " " + teacher.path() + " has another tokenizer than the student";
    }
}
