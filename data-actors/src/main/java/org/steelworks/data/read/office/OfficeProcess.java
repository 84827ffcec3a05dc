package org.steelworks.data.read.office;

import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/**
 * The process that reads documents: takes a path after the other from its standard input and answers each with its text, or
 * with the reason why there is none. Ends with its input.
 */
public final class OfficeProcess {
    static final byte TEXT = 0;
    static final byte REASON = 1;

    private OfficeProcess() {}

    public static void main(String[] arguments) throws IOException {
        DataInputStream asked = new DataInputStream(System.in);
        DataOutputStream answers =
                new DataOutputStream(new BufferedOutputStream(new FileOutputStream(FileDescriptor.out)));
        // Libraries that print must not get between the answers.
        System.setOut(System.err);
        while (true) {
            Path file;
            try {
                file = Path.of(asked.readUTF());
            } catch (EOFException e) {
                return;
            }
            byte kind = TEXT;
            byte[] answer;
            try {
                answer = OfficeText.of(file).getBytes(StandardCharsets.UTF_8);
            } catch (IOException | RuntimeException | StackOverflowError e) {
                kind = REASON;
                String why = e instanceof IOException && e.getMessage() != null ? e.getMessage() : "it is damaged";
                answer = why.getBytes(StandardCharsets.UTF_8);
            }
            answers.writeByte(kind);
            answers.writeInt(answer.length);
            answers.write(answer);
            answers.flush();
        }
    }
}
