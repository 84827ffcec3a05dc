package org.steelworks.data.read.office;

import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import org.steelworks.data.read.record.DamagedInput;

/**
 * The child process that extracts text from documents. It reads paths from standard input, and replies to each with the
 * text or an error message. It exits when its input closes.
 */
public final class OfficeProcess {
    static final byte TEXT = 0;
    static final byte ERROR = 1;
    /** Sent before the reply, once for each page read. */
    static final byte PROGRESS = 2;

    private OfficeProcess() {}

    public static void main(String[] arguments) throws IOException {
        DataInputStream requests = new DataInputStream(System.in);
        DataOutputStream replies =
                new DataOutputStream(new BufferedOutputStream(new FileOutputStream(FileDescriptor.out)));
        // Keep library output from corrupting the replies.
        System.setOut(System.err);
        while (true) {
            Path file;
            try {
                file = Path.of(requests.readUTF());
            } catch (EOFException e) {
                return;
            }
            OfficeText text;
            try {
                text = OfficeText.extract(file, () -> sendProgress(replies));
            } catch (IOException | RuntimeException | StackOverflowError e) {
                replies.writeByte(ERROR);
                write(errorMessage(e), replies);
                replies.flush();
                continue;
            }
            replies.writeByte(TEXT);
            write(text.text(), replies);
            replies.writeInt(text.warnings().size());
            for (String warning : text.warnings()) {
                write(warning, replies);
            }
            replies.flush();
        }
    }

    private static void sendProgress(DataOutputStream replies) {
        try {
            replies.writeByte(PROGRESS);
            replies.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Returns a user-facing error message. Parser library messages are replaced, because they describe library
     * internals.
     */
    private static String errorMessage(Throwable failure) {
        if (failure instanceof FileSystemException) {
            return "it cannot be opened; check that it exists and may be read";
        }
        boolean hasUserMessage = failure instanceof DamagedInput || failure instanceof ZipParts.DamagedPart;
        return hasUserMessage ? failure.getMessage() : OfficeText.DAMAGED;
    }

    private static void write(String text, DataOutputStream replies) throws IOException {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        replies.writeInt(bytes.length);
        replies.write(bytes);
    }
}
