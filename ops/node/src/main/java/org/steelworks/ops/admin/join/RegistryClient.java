package org.steelworks.ops.admin.join;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.steelworks.core.node.MachineCertificate;
import org.steelworks.ops.admin.join.RegistryProtocol.Answer;
import org.steelworks.ops.admin.join.RegistryProtocol.Dismissed;
import org.steelworks.ops.admin.join.RegistryProtocol.Refused;
import org.steelworks.ops.admin.join.RegistryProtocol.Request;
import org.steelworks.ops.admin.join.RegistryProtocol.Unavailable;

/**
 * Sends requests to the registry ports of the control nodes, after verifying each server's certificate. Blocking.
 *
 * @param control the {@code host:port} addresses of the control nodes, from which the registry ports are derived
 */
record RegistryClient(SSLContext context, List<String> control) {
    private static final int CONNECT_TIMEOUT_MS = 3000;
    private static final int READ_TIMEOUT_MS = 20_000;
    private static final int MAX_RESPONSE_BYTES = 64 << 20;

    /** A control node refused a request. */
    static class Refusal extends IOException {
        Refusal(String reason) {
            super(reason);
        }
    }

    /** The refusal of a dismissed machine's certificate. */
    static final class Dismissal extends Refusal {
        Dismissal(String reason) {
            super(reason);
        }
    }

    static String host(String address) {
        return address.substring(0, address.lastIndexOf(':'));
    }

    /**
     * Tries the control nodes in order, and returns the response of the first available one.
     *
     * @throws NotReachableYet if none is available, and one of them could not be reached
     */
    <T extends Answer> T send(Request request, Class<T> type) throws IOException {
        List<String> failures = new ArrayList<>();
        boolean unreachable = false;
        for (String address : control) {
            String host = host(address);
            int port = RegistryProtocol.port(Integer.parseInt(address.substring(host.length() + 1)));
            Answer answer;
            try {
                answer = exchange(host, port, request);
            } catch (IOException e) {
                answer = new Unavailable(reason(e));
                unreachable |= !isCertificateFailure(e);
            }
            if (type.isInstance(answer)) {
                return type.cast(answer);
            }
            if (answer instanceof Refused refused) {
                throw new Refusal(refused.reason());
            }
            if (answer instanceof Dismissed dismissed) {
                throw new Dismissal(dismissed.reason());
            }
            failures.add("the control node at " + host + ", TCP port " + port + ": "
                    + (answer instanceof Unavailable unavailable ? unavailable.reason() : "unexpected answer"));
        }
        String reason = String.join("; ", failures);
        throw unreachable ? new NotReachableYet(reason) : new IOException(reason);
    }

    private static boolean isCertificateFailure(Throwable failure) {
        return failure != null
                && (failure instanceof GeneralSecurityException || isCertificateFailure(failure.getCause()));
    }

    private Answer exchange(String host, int port, Request request) throws IOException {
        try (Socket tcpSocket = new Socket()) {
            tcpSocket.connect(new InetSocketAddress(host, port), CONNECT_TIMEOUT_MS);
            tcpSocket.setSoTimeout(READ_TIMEOUT_MS);
            tcpSocket.setTcpNoDelay(true);
            try (SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket(tcpSocket, host, port, true)) {
                SSLParameters parameters = socket.getSSLParameters();
                parameters.setProtocols(new String[] {RegistryProtocol.TLS});
                parameters.setEndpointIdentificationAlgorithm("HTTPS");
                socket.setSSLParameters(parameters);
                socket.startHandshake();
                if (MachineCertificate.ofPeer(socket.getSession())
                        .map(MachineCertificate::enrolled)
                        .orElse(true)) {
                    return new Unavailable("an enrolled machine answers there, not a control node");
                }
                RegistryProtocol.write(socket.getOutputStream(), request);
                return RegistryProtocol.read(socket.getInputStream(), Answer.class, MAX_RESPONSE_BYTES);
            }
        }
    }

    private static String reason(IOException failure) {
        if (failure instanceof UnknownHostException) {
            return "its name cannot be resolved here";
        }
        String reason = (failure.getMessage() == null ? "the connection was closed" : failure.getMessage())
                + " (check that it runs with --join, and that the port is open)";
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof CertificateExpiredException || cause instanceof CertificateNotYetValidException) {
                return "its certificate is not valid at this machine's time (compare date -u on both machines)";
            }
            if (cause instanceof CertPathValidatorException || cause instanceof CertPathBuilderException) {
                reason = "it belongs to another cluster (use a file from the authority that made its join file)";
            }
        }
        return reason;
    }
}
