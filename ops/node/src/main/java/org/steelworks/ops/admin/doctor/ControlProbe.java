package org.steelworks.ops.admin.doctor;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.channels.DatagramChannel;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.time.Duration;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.steelworks.ops.admin.doctor.ControlProbeResult.Outcome;

/**
 * Tests the connection to a control node: connects and completes the TLS handshake as a node would, but sends no
 * message. Blocking.
 */
final class ControlProbe {
    private static final String PROTOCOL = "TLSv1.3";

    /** Matches Java's message for a TLS alert with which the peer rejects a certificate or its authority. */
    private static final String CERTIFICATE_REJECTED = "Received fatal alert: .*(certificate|unknown_ca).*";

    private final SSLContext sslContext;
    private final Duration timeout;
    private final Duration rejectionTimeout;

    /**
     * @param timeout the connect timeout, which also applies separately to the TLS handshake
     * @param rejectionTimeout how long to wait for the control node to reject this machine's certificate
     */
    ControlProbe(SSLContext sslContext, Duration timeout, Duration rejectionTimeout) {
        this.sslContext = sslContext;
        this.timeout = timeout;
        this.rejectionTimeout = rejectionTimeout;
    }

    ControlProbeResult probe(String host, int port) {
        InetSocketAddress address;
        try {
            address = new InetSocketAddress(InetAddress.getByName(host), port);
        } catch (UnknownHostException e) {
            return new ControlProbeResult("", host, port, Outcome.UNKNOWN_HOST, "");
        }
        String localAddress = localAddress(address);
        try (Socket socket = new WriteErrorIgnoringSocket()) {
            socket.connect(address, (int) timeout.toMillis());
            return handshake(socket, new ControlProbeResult(localAddress, host, port, Outcome.ACCEPTED, ""));
        } catch (SocketTimeoutException e) {
            return new ControlProbeResult(
                    localAddress, host, port, Outcome.TIMED_OUT, "waited " + timeout.toSeconds() + " s");
        } catch (ConnectException e) {
            boolean refused = String.valueOf(e.getMessage()).contains("refused");
            return new ControlProbeResult(
                    localAddress, host, port, refused ? Outcome.CONNECTION_REFUSED : Outcome.NO_ROUTE, e.getMessage());
        } catch (IOException e) {
            return new ControlProbeResult(localAddress, host, port, Outcome.NO_ROUTE, e.getMessage());
        }
    }

    /**
     * A socket that ignores write errors. A node that rejects a certificate may close the connection while the
     * handshake is still being sent, and only the next read reveals the reason.
     */
    private static final class WriteErrorIgnoringSocket extends Socket {
        @Override
        public OutputStream getOutputStream() throws IOException {
            return new FilterOutputStream(super.getOutputStream()) {
                @Override
                public void write(byte[] bytes, int offset, int length) throws IOException {
                    try {
                        out.write(bytes, offset, length);
                    } catch (SocketException closed) {
                        // The next read returns the peer's TLS alert or the end of the stream.
                    }
                }
            };
        }
    }

    /** Returns the local address of the route to {@code to}. Sends no packet. */
    private static String localAddress(InetSocketAddress to) {
        try (DatagramChannel channel = DatagramChannel.open()) {
            channel.connect(to);
            return ((InetSocketAddress) channel.getLocalAddress()).getAddress().getHostAddress();
        } catch (IOException e) {
            return "this machine";
        }
    }

    private ControlProbeResult handshake(Socket socket, ControlProbeResult success) {
        try (SSLSocket tlsSocket =
                (SSLSocket) sslContext.getSocketFactory().createSocket(socket, success.host(), success.port(), true)) {
            SSLParameters parameters = tlsSocket.getSSLParameters();
            parameters.setProtocols(new String[] {PROTOCOL});
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
            tlsSocket.setSSLParameters(parameters);
            tlsSocket.setSoTimeout((int) timeout.toMillis());
            try {
                tlsSocket.startHandshake();
            } catch (IOException e) {
                return withOutcome(success, classifyFailure(e), errorMessage(e));
            }
            return awaitAcceptance(tlsSocket, success);
        } catch (IOException e) {
            return withOutcome(success, Outcome.NO_TLS, errorMessage(e));
        }
    }

    /**
     * Waits for a possible rejection. The server checks the client certificate after the client's handshake has
     * finished, and sends nothing if it accepts the certificate.
     */
    private ControlProbeResult awaitAcceptance(SSLSocket tlsSocket, ControlProbeResult success) throws IOException {
        tlsSocket.setSoTimeout((int) rejectionTimeout.toMillis());
        try {
            return tlsSocket.getInputStream().read() < 0
                    ? withOutcome(success, Outcome.CLIENT_CERTIFICATE_REJECTED, "it closed the connection")
                    : success;
        } catch (SocketTimeoutException e) {
            return success;
        } catch (IOException e) {
            return withOutcome(success, Outcome.CLIENT_CERTIFICATE_REJECTED, errorMessage(e));
        }
    }

    private static ControlProbeResult withOutcome(ControlProbeResult result, Outcome outcome, String detail) {
        return new ControlProbeResult(result.localAddress(), result.host(), result.port(), outcome, detail);
    }

    private static Outcome classifyFailure(IOException failure) {
        if (errorMessage(failure).matches(CERTIFICATE_REJECTED)) {
            return Outcome.CLIENT_CERTIFICATE_REJECTED;
        }
        Outcome outcome = Outcome.NO_TLS;
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof CertificateExpiredException || cause instanceof CertificateNotYetValidException) {
                return Outcome.CERTIFICATE_DATE_INVALID;
            }
            if (cause instanceof CertPathValidatorException || cause instanceof CertPathBuilderException) {
                outcome = Outcome.UNTRUSTED_CA;
            } else if (cause instanceof CertificateException && outcome == Outcome.NO_TLS) {
                outcome = Outcome.HOSTNAME_MISMATCH;
            }
        }
        return outcome;
    }

    private static String errorMessage(IOException failure) {
        return failure.getMessage() == null ? failure.toString() : failure.getMessage();
    }
}
