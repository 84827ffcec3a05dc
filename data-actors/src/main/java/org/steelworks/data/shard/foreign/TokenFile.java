package org.steelworks.data.shard.foreign;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;
import org.steelworks.data.read.input.DisplayName;
import org.steelworks.data.read.record.TextField;

/**
 * A file that holds another tool's tokens.
 *
 * @param path the file. For Megatron, it is the {@code .bin} file
 * @param column the column with the ids, if the format is {@link TokenFormat#COLUMN}
 */
public record TokenFile(Path path, TokenFormat format, Optional<TokenColumn> column) {
    private static final Pattern PLAIN_WORD = Pattern.compile("[\\p{L}\\p{N}_./@%+=:,-]+");

    /** @see TokenFormat#ofBinary */
    static Optional<TokenFile> ofBinary(Path file, boolean typeGiven) throws IOException {
        return TokenFormat.ofBinary(file, typeGiven)
                .map(format -> new TokenFile(
                        format == TokenFormat.MEGATRON ? MegatronIndex.dataOf(file) : file, format, Optional.empty()));
    }

    static Optional<TokenFile> ofColumn(Path file, TextField field) throws IOException {
        return Files.isReadable(file)
                ? TokenColumn.in(file, field)
                        .map(column -> new TokenFile(file, TokenFormat.COLUMN, Optional.of(column)))
                : Optional.empty();
    }

    /**
     * Names the file, and says how to train on its tokens.
     *
     * @param input what to give to {@code steel pack}: the file, or a folder with it
     */
    public String advice(Path input) throws IOException {
        if (!format.isSupported()) {
            return DisplayName.of(path) + " belongs to " + format.content() + ", which is not supported; read it with "
                    + (format == TokenFormat.MDS ? "mosaicml-streaming" : "litdata")
                    + ", save the ids as .npy or in the column input_ids of a Parquet file, and convert that with"
                    + " steel pack";
        }
        String options = format == TokenFormat.HEADERLESS
                ? " --token-type " + HeaderlessIds.likelyType(path).key()
                : column.map(TokenColumn::name)
                        .filter(name -> !name.equals("input_ids"))
                        .map(name -> " --text-field " + quoted(name))
                        .orElse("");
        return DisplayName.of(path) + " holds "
                + column.map(ids -> "token ids in its column " + DisplayName.of(ids.name()))
                        .orElse(format.content())
                + "; convert the ids into shards for pretraining with: steel pack --in " + quoted(input.toString())
                + options + " --tokenizer TOKENIZER --out SHARDS";
    }

    /** Quotes an argument for a POSIX shell. */
    private static String quoted(String argument) {
        return PLAIN_WORD.matcher(argument).matches()
                ? argument
                : "'" + DisplayName.of(argument).replace("'", "'\\''") + "'";
    }
}
