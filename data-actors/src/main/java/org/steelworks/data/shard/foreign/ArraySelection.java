package org.steelworks.data.shard.foreign;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.steelworks.data.read.input.DisplayName;
import org.steelworks.data.read.input.SkippedFiles;

/**
 * The token files of one input path, without the arrays that hold other numbers. Reads bounded samples.
 *
 * @param tokens the files to convert
 * @param lossMask a skipped file that excludes tokens from the loss
 */
public record ArraySelection(List<TokenFile> tokens, Optional<Path> lossMask) {
    private static final int SUM_BATCH = 1 << 12;
    /** Among more arrays, or with fewer values, a sum or a count can match by chance. */
    private static final int MAX_COMPARED_ARRAYS = 16;

    private static final int MIN_COMPARED_VALUES = 16;
    private static final int LOSS_PROBE_BYTES = 1 << 16;

    /**
     * @param skipped collects the other arrays
     * @throws InvalidTokens if all files are arrays that cannot be text
     */
    public static ArraySelection of(List<TokenFile> files, SkippedFiles skipped) throws IOException {
        Map<TokenFile, String> reasons = new LinkedHashMap<>();
        Map<TokenFile, TokenArray> arrays = new LinkedHashMap<>();
        List<Path> lossMasks = new ArrayList<>();
        for (TokenFile file : files) {
            Optional<TokenArray> array = TokenArray.peek(file);
            Optional<ArrayRule.Kind> kind = array.isEmpty() ? Optional.empty() : kindOf(array.get());
            if (kind.isPresent()) {
                reasons.put(file, "it holds " + kind.get().content() + " instead of the token ids of text");
                if (excludesTokens(array.get(), kind.get())) {
                    lossMasks.add(file.path());
                }
            } else {
                array.ifPresent(ids -> arrays.put(file, ids));
                datatroveLossMask(file).ifPresent(lossMasks::add);
            }
        }
        if (!files.isEmpty() && reasons.size() == files.size()) {
            throw new InvalidTokens(DisplayName.of(files.get(0).path()) + ": " + reasons.get(files.get(0))
                    + "; give --in the file with the token ids, or its folder");
        }
        Map<TokenFile, String> companions = companions(arrays);
        if (reasons.size() + companions.size() < files.size()) {
            reasons.putAll(companions);
        }
        reasons.forEach((file, reason) -> skipped.add(file.path(), reason));
        if (!files.isEmpty()) {
            skipped.files().stream().filter(SidecarNames::isLossMask).sorted().forEach(lossMasks::add);
        }
        return new ArraySelection(
                files.stream().filter(file -> !reasons.containsKey(file)).toList(),
                lossMasks.stream().findFirst());
    }

    /** A small sample clears almost every file of text. Only a large one rejects a file. */
    static Optional<ArrayRule.Kind> kindOf(TokenArray array) throws IOException {
        if (SidecarNames.isSampleOrder(array.path())) {
            return Optional.of(ArrayRule.Kind.PERMUTATION);
        }
        IdSample sample = IdSample.of(array);
        Optional<ArrayRule.Kind> kind = ArrayRule.decide(sample, array.longestRow());
        return kind.isEmpty() || sample.whole() ? kind : ArrayRule.decide(IdSample.large(array), array.longestRow());
    }

    private static boolean excludesTokens(TokenArray array, ArrayRule.Kind kind) {
        return kind == ArrayRule.Kind.LABELS
                || (kind == ArrayRule.Kind.MASK
                        && SidecarNames.mayBeLossMask(array.path().getFileName().toString()));
    }

    /** datatrove stores one Boolean for each id, and some of its releases do so even if all are true. */
    private static Optional<Path> datatroveLossMask(TokenFile file) throws IOException {
        Path mask = file.path().resolveSibling(file.path().getFileName() + ".loss");
        if (SidecarNames.describesDatatrove(mask) && Files.isRegularFile(mask) && Files.isReadable(mask)) {
            for (byte learnt : TokenFormat.start(mask, LOSS_PROBE_BYTES).array()) {
                if (learnt == 0) {
                    return Optional.of(mask);
                }
            }
        }
        return Optional.empty();
    }

    /** Finds the arrays that could be text by themselves, but describe the other arrays. */
    private static Map<TokenFile, String> companions(Map<TokenFile, TokenArray> arrays) throws IOException {
        Set<Path> megatronFolders = arrays.keySet().stream()
                .filter(file -> file.format() == TokenFormat.MEGATRON)
                .map(file -> file.path().toAbsolutePath().getParent())
                .collect(Collectors.toSet());
        Sizes sizes = Sizes.of(List.copyOf(arrays.values()));
        Map<TokenFile, String> reasons = new LinkedHashMap<>();
        for (Map.Entry<TokenFile, TokenArray> entry : arrays.entrySet()) {
            Path path = entry.getKey().path();
            if (SidecarNames.isOtherField(path)) {
                reasons.put(entry.getKey(), "its name marks labels, a mask or positions; name it to pack it");
            } else if (entry.getKey().format() == TokenFormat.NUMPY
                    && megatronFolders.contains(path.toAbsolutePath().getParent())) {
                reasons.put(entry.getKey(), "arrays beside Megatron's files are its indexes; name it to pack it");
            } else if (arrays.size() <= MAX_COMPARED_ARRAYS && sizes.areDescribedBy(entry.getValue())) {
                reasons.put(entry.getKey(), "it holds one number for each document of another file, such as a length");
            }
        }
        return reasons;
    }

    /**
     * @param counts the numbers of ids of the arrays
     * @param rows the numbers of rows of the matrices
     * @param total the number of all ids
     */
    private record Sizes(Set<Long> counts, Set<Long> rows, long total) {
        static Sizes of(List<TokenArray> arrays) {
            return new Sizes(
                    arrays.stream().map(TokenArray::count).collect(Collectors.toSet()),
                    arrays.stream()
                            .filter(array -> array.longestRow() > 0)
                            .map(array -> array.count() / array.longestRow())
                            .collect(Collectors.toSet()),
                    arrays.stream().mapToLong(TokenArray::count).sum());
        }

        /** Whether the array has a value for each row of a matrix, or lengths that add up to other arrays. */
        boolean areDescribedBy(TokenArray array) throws IOException {
            if (array.longestRow() > 0 || array.count() < MIN_COMPARED_VALUES || array.count() > total / 2) {
                return false;
            }
            if (rows.contains(array.count())) {
                return true;
            }
            long others = total - array.count();
            long sum = 0;
            // Token ids are large numbers, so the sum of a file of text soon ends the loop.
            for (long at = 0; at < array.count() && sum <= others; at += SUM_BATCH) {
                for (int value : array.readUnchecked(at, (int) Math.min(SUM_BATCH, array.count() - at))) {
                    sum += Math.abs((long) value);
                }
            }
            // The lengths may leave out the end tokens.
            long withEnds = sum + array.count();
            return sum == others || withEnds == others || counts.contains(sum) || counts.contains(withEnds);
        }
    }
}
