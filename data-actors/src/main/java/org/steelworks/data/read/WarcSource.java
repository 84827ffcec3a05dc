package org.steelworks.data.read;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.apache.commons.compress.compressors.deflate.DeflateCompressorInputStream;
import org.apache.commons.compress.compressors.deflate.DeflateParameters;
import org.apache.commons.compress.utils.SeekableInMemoryByteChannel;
import org.netpreserve.jwarc.HttpResponse;
import org.netpreserve.jwarc.WarcReader;
import org.netpreserve.jwarc.WarcRecord;
import org.steelworks.data.read.page.PageEncoding;
import org.steelworks.data.read.page.PageText;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RecordSource;
import org.steelworks.text.encoding.Encoding;

/**
 * Reads documents from a WARC file: the extracted text in Common Crawl's WET files, or the main content of crawled
 * pages. Request and metadata records are skipped. After a corrupt record, reading resumes at the next record header.
 * Not thread-safe.
 */
final class WarcSource implements RecordSource {
    private static final byte[] MAGIC = "WARC/".getBytes(StandardCharsets.US_ASCII);
    private static final int MAX_HEADER_BYTES = 1 << 20;
    private static final int MAX_URL_CHARS = 300;
    private static final String DOWNLOAD_HINT = "; download the file again";

    private final InputStream in;
    private final int maxBytes;
    private final ByteBuffer buffer = ByteBuffer.allocate(1 << 16).flip();
    private final Input input = new Input();
    private long records;
    private long documents;
    private boolean resynchronizing;
    private boolean ended;
    private String url = "";

    /** Adapts the stream for jwarc. It records I/O failures, to distinguish them from malformed records. */
    private final class Input implements ReadableByteChannel {
        private IOException failure;
        /** Whether jwarc's last read threw an exception, which leaves stale bytes in the buffer. */
        private boolean readAborted;
        /** The remaining read budget in bytes, which bounds the memory used for headers. */
        private long remainingBudget;

        @Override
        public int read(ByteBuffer into) throws IOException {
            readAborted = true;
            if (remainingBudget <= 0) {
                throw new IOException("the record's header is too long");
            }
            int count = fill(into);
            if (count < 0) {
                // jwarc would wait forever for the rest of a body that it skips.
                throw new EOFException();
            }
            remainingBudget -= count;
            readAborted = false;
            return count;
        }

        int fill(ByteBuffer into) throws IOException {
            try {
                int count = in.read(into.array(), into.arrayOffset() + into.position(), into.remaining());
                into.position(into.position() + Math.max(0, count));
                return count;
            } catch (IOException e) {
                failure = e;
                throw e;
            }
        }

        @Override
        public boolean isOpen() {
            return true;
        }

        @Override
        public void close() {}
    }

    WarcSource(InputStream in, int maxBytes) {
        this.in = in;
        this.maxBytes = maxBytes;
    }

    @Override
    public RawLine next() throws IOException {
        while (!ended) {
            RawLine line;
            try {
                line = record();
            } catch (IOException | IllegalArgumentException | ArithmeticException e) {
                line = recoverFromCorruption();
            }
            if (line != null) {
                return line;
            }
        }
        return documents > 0 ? null : problem("the WARC file has no pages or texts; use the crawl's WET files", true);
    }

    private RawLine recoverFromCorruption() throws IOException {
        IOException failure = input.failure;
        input.failure = null;
        resynchronizing = true;
        if (input.readAborted) {
            input.readAborted = false;
            buffer.clear().flip();
        }
        if (failure == null) {
            return problem("the WARC record is truncated, or its header or length is wrong" + DOWNLOAD_HINT, false);
        }
        if (!(failure instanceof DamagedInput damage)) {
            throw failure;
        }
        ended = !damage.resumes();
        buffer.clear().flip();
        return problem(damage.getMessage(), true);
    }

    /** The next record, or null if it is not a document or the file has ended. */
    private RawLine record() throws IOException {
        url = "";
        if (!seekRecord()) {
            ended = true;
            return null;
        }
        input.remainingBudget = MAX_HEADER_BYTES;
        // Use a new reader for each record, so that this class can validate the bytes between records.
        WarcReader reader = new WarcReader(input, buffer);
        reader.setLenient(true);
        WarcRecord record = reader.next().orElseThrow(IOException::new);
        url = record.headers().first("WARC-Target-URI").orElse("");
        String type = record.headers().first("WARC-Type").orElse("");
        String contentType = record.headers().first("Content-Type").orElse("text/plain");
        boolean isDocument = type.equals("conversion") || type.equals("response") || type.equals("resource");
        long size = record.body().size();
        if (size < 0) {
            throw new IOException("negative length");
        }
        input.remainingBudget = Long.MAX_VALUE;
        byte[] body = isDocument && size <= maxBytes ? record.body().stream().readAllBytes() : null;
        record.body().consume();
        if (ensureBuffered(1) && !(isLineEnd(0) && (!ensureBuffered(2) || isLineEnd(1)))) {
            throw new IOException("no blank line after the record");
        }
        if (!isDocument) {
            return null;
        }
        return body == null
                ? tooLong()
                : contentType.startsWith("application/http") ? response(body) : text(body, contentType);
    }

    private RawLine response(byte[] message) {
        try {
            // jwarc needs the size of the channel for a response without Content-Length.
            HttpResponse response = HttpResponse.parse(new SeekableInMemoryByteChannel(message));
            if (response.status() != 200) {
                return problem("the crawler received an HTTP error or redirect instead of the page", false);
            }
            byte[] body = decodeBody(response);
            return body.length > maxBytes
                    ? tooLong()
                    : text(body, response.headers().first("Content-Type").orElse("text/html"));
        } catch (IOException | IllegalArgumentException e) {
            return problem(
                    "the record's HTTP response is damaged or uses an unknown compression; crawl it again", false);
        }
    }

    /** Removes the body's transfer and content encodings. Reads at most one byte more than the record size limit. */
    private byte[] decodeBody(HttpResponse response) throws IOException {
        // The size is negative for a chunked body.
        long size = response.body().size();
        if (size >= 0
                && size
                        < Long.parseLong(
                                response.headers().first("Content-Length").orElse("0"))) {
            throw new EOFException();
        }
        if (!response.headers().contains("Content-Encoding", "deflate")) {
            return response.bodyDecoded().stream().readNBytes(maxBytes + 1);
        }
        // jwarc loops forever on truncated deflate data, and does not accept the zlib header that HTTP prescribes.
        byte[] compressed = response.body().stream().readAllBytes();
        DeflateParameters parameters = new DeflateParameters();
        parameters.setWithZlibHeader(DeflateCompressorInputStream.matches(compressed, compressed.length));
        try (InputStream inflated =
                new DeflateCompressorInputStream(new ByteArrayInputStream(compressed), parameters)) {
            return inflated.readNBytes(maxBytes + 1);
        }
    }

    private RawLine text(byte[] body, String contentType) {
        String type = contentType.toLowerCase(Locale.ROOT);
        if (!type.contains("html") && !type.startsWith("text/plain")) {
            return problem("the record is neither a web page nor plain text; extract it to read it", false);
        }
        try {
            boolean detectEncoding = type.contains("html") || type.contains("charset");
            Encoding encoding = detectEncoding ? PageEncoding.detectOrUtf8(body, type) : Encoding.UTF_8;
            byte[] text = type.contains("html")
                    ? PageText.of(body, encoding).getBytes(StandardCharsets.UTF_8)
                    : encoding == Encoding.UTF_8
                            ? body
                            : PageEncoding.decode(body, encoding).getBytes(StandardCharsets.UTF_8);
            return new RawLine(records, documents++, text, "", false);
        } catch (DamagedInput e) {
            return problem(e.getMessage(), false);
        }
    }

    private RawLine tooLong() {
        return problem("the record has more than " + maxBytes + " bytes; extract and split it", false);
    }

    /** Creates an error record with the URL as its excerpt. */
    private RawLine problem(String problem, boolean last) {
        byte[] excerpt = url.substring(0, Math.min(url.length(), MAX_URL_CHARS)).getBytes(StandardCharsets.UTF_8);
        return new RawLine(records, documents++, excerpt, problem, last);
    }

    /**
     * Advances to the next record header, and returns false at the end of the file. Unexpected bytes before the header
     * are an error, except while resynchronizing after a corrupt record.
     */
    private boolean seekRecord() throws IOException {
        boolean lineStart = true;
        while (ensureBuffered(1)) {
            if (lineStart
                    && buffer.get(buffer.position()) == 'W'
                    && ensureBuffered(MAGIC.length)
                    && buffer.slice(buffer.position(), MAGIC.length).equals(ByteBuffer.wrap(MAGIC))) {
                resynchronizing = false;
                records++;
                return true;
            }
            lineStart = isLineEnd(0);
            if (!lineStart && !resynchronizing) {
                records++;
                throw new IOException("not a record header");
            }
            buffer.get();
        }
        return false;
    }

    private boolean isLineEnd(int ahead) {
        byte b = buffer.get(buffer.position() + ahead);
        return b == '\r' || b == '\n';
    }

    private boolean ensureBuffered(int bytes) throws IOException {
        while (buffer.remaining() < bytes) {
            buffer.compact();
            try {
                if (input.fill(buffer) < 0) {
                    return false;
                }
            } finally {
                buffer.flip();
            }
        }
        return true;
    }

    @Override
    public long lines() {
        return records;
    }

    @Override
    public long blankLines() {
        return 0;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
