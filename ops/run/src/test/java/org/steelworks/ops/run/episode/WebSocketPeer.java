package org.steelworks.ops.run.episode;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.IntConsumer;

/** The server's side of one connection: an HTTP request, and then the frames of RFC 6455. */
final class WebSocketPeer {
    static final int TEXT = 1;
    static final int BINARY = 2;
    static final int CLOSE = 8;
    static final int PING = 9;
    static final int PONG = 10;

    private static final String HANDSHAKE_GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

    /** Longer messages are sent in fragments. */
    static final int FRAGMENT_BYTES = 16 << 10;

    private final DataInputStream in;
    private final DataOutputStream out;
    private final IntConsumer onControlFrame;

    WebSocketPeer(Socket socket, IntConsumer onControlFrame) throws IOException {
        socket.setTcpNoDelay(true);
        this.in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
        this.out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
        this.onControlFrame = onControlFrame;
    }

    /** Returns the headers by their names in lower case, and the request's target as {@code :path}. */
    Map<String, String> readRequest() throws IOException {
        Map<String, String> headers = new HashMap<>();
        headers.put(":path", readLine().replaceFirst("^\\S+ (\\S+) .*", "$1"));
        for (String line = readLine(); !line.isEmpty(); line = readLine()) {
            String[] parts = line.split(": *", 2);
            headers.put(parts[0].toLowerCase(Locale.ROOT), parts[parts.length - 1]);
        }
        return headers;
    }

    private String readLine() throws IOException {
        StringBuilder line = new StringBuilder();
        for (int c = in.readUnsignedByte(); c != '\n'; c = in.readUnsignedByte()) {
            line.append((char) c);
        }
        return line.toString().strip();
    }

    /** @param headers complete lines */
    void respond(int status, String headers, String body) throws IOException {
        byte[] content = body.getBytes(StandardCharsets.UTF_8);
        write("HTTP/1.1 " + status + " Status\r\nConnection: close\r\n" + headers + "Content-Length: " + content.length
                + "\r\n\r\n" + body);
    }

    void accept(String key) throws IOException {
        try {
            byte[] proof =
                    MessageDigest.getInstance("SHA-1").digest((key + HANDSHAKE_GUID).getBytes(StandardCharsets.UTF_8));
            write("HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                    + "Sec-WebSocket-Accept: " + Base64.getEncoder().encodeToString(proof) + "\r\n\r\n");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    synchronized void write(String text) throws IOException {
        out.write(text.getBytes(StandardCharsets.UTF_8));
        out.flush();
    }

    /** @throws EOFException if the client has closed the connection */
    String readText() throws IOException {
        ByteArrayOutputStream message = new ByteArrayOutputStream();
        while (true) {
            int head = in.readUnsignedByte();
            int length = in.readUnsignedByte() & 0x7f;
            byte[] payload =
                    new byte[length == 126 ? in.readUnsignedShort() : length == 127 ? (int) in.readLong() : length];
            byte[] mask = new byte[4];
            in.readFully(mask);
            in.readFully(payload);
            for (int i = 0; i < payload.length; i++) {
                payload[i] = (byte) (payload[i] ^ mask[i % 4]);
            }
            int opcode = head & 0xf;
            if (opcode == CLOSE) {
                throw new EOFException();
            } else if (opcode > CLOSE) {
                onControlFrame.accept(opcode);
            } else {
                message.writeBytes(payload);
                if ((head & 0x80) != 0) {
                    return message.toString(StandardCharsets.UTF_8);
                }
            }
        }
    }

    void sendText(String text) throws IOException {
        send(TEXT, text.getBytes(StandardCharsets.UTF_8));
    }

    synchronized void send(int opcode, byte[] payload) throws IOException {
        int offset = 0;
        do {
            int length = Math.min(FRAGMENT_BYTES, payload.length - offset);
            out.writeByte((offset + length == payload.length ? 0x80 : 0) | (offset == 0 ? opcode : 0));
            out.writeByte(Math.min(length, 126));
            if (length >= 126) {
                out.writeShort(length);
            }
            out.write(payload, offset, length);
            offset += length;
        } while (offset < payload.length);
        out.flush();
    }

    /** Sends a normal close, and waits for the client's. */
    void close() throws IOException {
        send(CLOSE, new byte[] {0x03, (byte) 0xe8});
        discardInput();
    }

    /** Ends with an exception when the client closes the connection. */
    void discardInput() throws IOException {
        while (true) {
            readText();
        }
    }
}
