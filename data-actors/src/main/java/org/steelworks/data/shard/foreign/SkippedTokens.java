package org.steelworks.data.shard.foreign;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;

/**
 * Estimates the tokens of text in files that are not packed, by their content.
 *
 * @param largest the file with the most tokens
 * @param tokens the tokens of all files, without padding. A format that cannot be read is underestimated
 */
public record SkippedTokens(Path largest, long tokens) {
    /** Bounds the work in a folder with many other files, such as images. */
    private static final int MAX_FILES = 1024;

    private static final Pattern COMPRESSED = Pattern.compile("(?is).*\\.(bin|npy|ds)\\.(gz|zstd?|bz2|xz|lz4)");
    private static final int NUMPY_PROBE_BYTES = 4096;
    private static final int MIN_PADDING_RUN = 4;

    private record Candidate(Path path, long bytes) {}

    /** What the largest file needs before {@code steel pack} converts it, apart from being named. */
    public Optional<String> preparation() throws IOException {
        String name = largest.getFileName().toString();
        if (name.endsWith(".npz") || COMPRESSED.matcher(name).matches()) {
            return Optional.of("after you extract them");
        }
        return TokenFormat.ofAnyName(largest).equals(Optional.of(TokenFormat.HEADERLESS))
                ? Optional.of(
                        "with --token-type " + HeaderlessIds.likelyType(largest).key())
                : Optional.empty();
    }

    /** Returns empty unless the files hold more than {@code limit} tokens. */
    public static Optional<SkippedTokens> above(long limit, List<Path> files, int vocabularySize) throws IOException {
        List<Candidate> candidates = new ArrayList<>();
        for (Path file : files) {
            if (Files.isRegularFile(file) && Files.isReadable(file)) {
                candidates.add(new Candidate(file, Files.size(file)));
            }
        }
        if (candidates.stream().mapToLong(Candidate::bytes).sum() <= limit) {
            return Optional.empty();
        }
        candidates.sort(Comparator.comparingLong(Candidate::bytes).reversed());
        SkippedTokens most = new SkippedTokens(candidates.get(0).path(), 0);
        long total = 0;
        for (Candidate file : candidates.subList(0, Math.min(candidates.size(), MAX_FILES))) {
            long tokens = estimate(file, vocabularySize);
            total += tokens;
            most = tokens > most.tokens ? new SkippedTokens(file.path(), tokens) : most;
        }
        return total > limit ? Optional.of(new SkippedTokens(most.largest, total)) : Optional.empty();
    }

    private static long estimate(Candidate file, int vocabularySize) throws IOException {
        String name = file.path().getFileName().toString();
        if (name.endsWith(".npz")) {
            return inArchive(file.path());
        }
        if (COMPRESSED.matcher(name).matches()) {
            return file.bytes() / Integer.BYTES;
        }
        Optional<TokenFormat> format = TokenFormat.ofAnyName(file.path());
        if (format.isEmpty() || name.endsWith(".idx") || SidecarNames.describesDatatrove(file.path())) {
            return 0;
        }
        if (!format.get().isSupported()) {
            return file.bytes() / Integer.BYTES;
        }
        Optional<TokenArray> array = TokenArray.peek(new TokenFile(file.path(), format.get(), Optional.empty()));
        return array.isEmpty() ? 0 : estimate(array.get(), vocabularySize);
    }

    private static long estimate(TokenArray array, int vocabularySize) throws IOException {
        IdSample sample = IdSample.of(array);
        // These formats also store images and weights, so their values must fit the tokenizer.
        boolean isGeneric = array.format() == TokenFormat.HEADERLESS || array.format() == TokenFormat.NUMPY;
        boolean fits = Math.pow(2, Byte.SIZE * array.type().bytes()) >= vocabularySize
                && sample.allMatch(id -> id >= 0 && id < vocabularySize);
        if (array.count() == 0
                || (isGeneric && !fits)
                || ArraySelection.kindOf(array).isPresent()) {
            return 0;
        }
        double padding = (double) sample.countInRuns(MIN_PADDING_RUN, id -> true) / sample.size();
        return Math.round(array.count() * (1 - padding));
    }

    /** Counts the largest array of integers in a file of {@code numpy.savez}, as if it had the widest type. */
    private static long inArchive(Path file) throws IOException {
        long tokens = 0;
        try (ZipFile archive = new ZipFile(file.toFile())) {
            for (ZipEntry entry : Collections.list(archive.entries())) {
                if (entry.getName().endsWith(".npy") && entry.getSize() / Long.BYTES > tokens) {
                    try (InputStream in = archive.getInputStream(entry)) {
                        boolean isOther = NumpyHeader.hasOtherType(ByteBuffer.wrap(in.readNBytes(NUMPY_PROBE_BYTES)));
                        tokens = isOther ? tokens : entry.getSize() / Long.BYTES;
                    }
                }
            }
        } catch (ZipException e) {
            // The report names the file as skipped.
            return 0;
        }
        return tokens;
    }
}
