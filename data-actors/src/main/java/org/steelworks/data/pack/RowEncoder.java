package org.steelworks.data.pack;

import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.steelworks.data.read.format.FieldRule;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RawParser;
import org.steelworks.data.read.record.TextFieldScanner;
import org.steelworks.data.shard.ProvenanceWriter;
import org.steelworks.text.StrictUtf8;
import org.steelworks.text.bpe.IdBuffer;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Parses and tokenizes records. Thread-safe.
 *
 * @param prefix the tokens that begin a document of text: the tokenizer's prompt prefix, or none
 */
record RowEncoder(PackRules rules, Tokenizer tokenizer, TokenMarks marks, List<Integer> prefix) {

    /** @param eos the token that ends a document by the corrected rules */
    RowEncoder(PackSpec spec, Tokenizer tokenizer, int eos) throws IOException {
        this(
                spec.rules(),
                tokenizer,
                TokenMarks.of(tokenizer, eos),
                spec.addsBos() && spec.rules() instanceof PackRules.Corrected
                        ? IntStream.of(tokenizer.promptPrefix()).boxed().toList()
                        : List.of());
    }

    /** Whether the prefix is the end token, so that the end of one document begins the next. */
    private boolean endServesAsPrefix() {
        return prefix.size() == 1 && prefix.get(0) == marks.eos();
    }

    /** Returns a document as the first of all, which no end token precedes. */
    PackBatch.Document asFirst(PackBatch.Document document) {
        if (!endServesAsPrefix() || !document.conversion().equals(ConversionCounts.NONE)) {
            return document;
        }
        int[] ids = IntStream.concat(IntStream.of(marks.eos()), IntStream.of(document.ids()))
                .toArray();
        return new PackBatch.Document(document.number(), ids, false);
    }

    boolean usesSteelLlmRules() {
        return rules instanceof PackRules.Original;
    }

    /** @param fromStart whether the records are numbered from the start of their file */
    List<PackBatch.Row> encode(PackInput input, List<RawLine> records, boolean fromStart) {
        RawParser parser = input.parser();
        TextFieldScanner scanner = input.scanner().orElse(null);
        IdBuffer buffer = new IdBuffer();
        List<PackBatch.Row> rows = new ArrayList<>(records.size());
        for (RawLine line : records) {
            if (input.isSeparator(line)) {
                rows.add(new PackBatch.Omitted(line.number(), ConversionCounts.NONE));
            } else if (usesSteelLlmRules()) {
                rows.add(encodeLikeSteelLlm(line));
            } else if (scanner != null && scanner.scan(line)) {
                rows.add(encodeText(line.number(), scanner.text(), scanner.length(), buffer));
            } else {
                rows.add(encodeParsed(line.number(), input.row(parser, fromStart ? line : notFirst(line)), buffer));
            }
        }
        return rows;
    }

    /** The parser accepts a byte order mark in line 1, which must be the file's first line. */
    private static RawLine notFirst(RawLine line) {
        return new RawLine(line.number() + 1, line.index(), line.bytes(), line.problem(), line.laterRecordsLost());
    }

    private PackBatch.Row encodeParsed(long lineNumber, PackInput.Row row, IdBuffer buffer) {
        if (row.reject() != null) {
            return new PackBatch.Rejected(
                    lineNumber, row.reject().reason(), row.reject().excerpt(), false);
        }
        byte[] utf8 = row.text().getBytes(StandardCharsets.UTF_8);
        return encodeText(lineNumber, utf8, utf8.length, buffer);
    }

    /** Puts a text between the prefix and the end token. A text that starts with the prefix gets no second one. */
    private PackBatch.Row encodeText(long lineNumber, byte[] utf8, int length, IdBuffer buffer) {
        buffer.clear();
        for (int id : prefix) {
            buffer.add(id);
        }
        tokenizer.encode(utf8, 0, length, buffer);
        int[] all = buffer.array();
        int count = prefix.size();
        boolean repeatsPrefix = buffer.size() >= 2 * count && Arrays.equals(all, 0, count, all, count, 2 * count);
        int start = (repeatsPrefix ? count : 0) + (endServesAsPrefix() ? 1 : 0);
        int[] ids = Arrays.copyOfRange(all, start, buffer.size() + 1);
        ids[ids.length - 1] = marks.eos();
        return document(lineNumber, ids);
    }

    private PackBatch.Row document(long lineNumber, int[] ids) {
        return new PackBatch.Document(lineNumber, ids, ids != null && ProvenanceWriter.isDelimited(ids, marks.eos()));
    }

    private PackBatch.Row encodeLikeSteelLlm(RawLine line) {
        if (!line.problem().isEmpty()) {
            return new PackBatch.Rejected(
                    line.number(), "the line is longer than " + PackInput.MAX_LINE_BYTES + " bytes", "", true);
        }
        String json;
        try {
            json = StrictUtf8.decode(line.bytes());
        } catch (CharacterCodingException e) {
            return new PackBatch.Rejected(line.number(), "the line is not valid UTF-8", "", true);
        }
        FieldRule.Row row = rules.fields().read(json);
        if (row instanceof FieldRule.Unusable unusable) {
            return new PackBatch.Rejected(line.number(), unusable.reason(), json, unusable.fatalInSteelLlm());
        }
        String text = ((FieldRule.Text) row).text();
        boolean valid = Tokenizer.unpairedSurrogate(text) < 0;
        return document(line.number(), valid ? tokenizer.encode(text + PackRules.Original.DOCUMENT_END) : null);
    }
}
