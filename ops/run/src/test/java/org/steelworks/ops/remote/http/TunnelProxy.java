package org.steelworks.ops.remote.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** An HTTP proxy on loopback that needs a password. It opens every tunnel to loopback, whatever host is requested. */
public final class TunnelProxy implements AutoCloseable {
    /** A name that only this proxy can reach. */
    public static final String HOST = "behind-proxy.test";
    /** The user and password, URL-encoded. */
    public static final String LOGIN = "ann:p%40ss+";

    /** The request lines and headers that the proxy could read. */
    public final List<String> received = new CopyOnWriteArrayList<>();

    private final ServerSocket socket = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());

    public TunnelProxy() throws IOException {
        background(this::accept);
    }

    /** The value for a proxy variable. */
    public String url(String login) {
        return "http://" + login + "@127.0.0.1:" + socket.getLocalPort();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }

    /** Runs a task on a daemon thread. The task ends with an ignored exception when its socket is closed. */
    private static void background(Callable<?> work) {
        Thread thread = new Thread(new FutureTask<>(work));
        thread.setDaemon(true);
        thread.start();
    }

    private long accept() throws IOException {
        while (true) {
            Socket client = socket.accept();
            background(() -> tunnel(client));
        }
    }

    private long tunnel(Socket client) throws IOException {
        try (client) {
            List<String> headerLines = new BufferedReader(new InputStreamReader(client.getInputStream(), UTF_8))
                    .lines()
                    .takeWhile(line -> !line.isEmpty())
                    .toList();
            received.addAll(headerLines);
            if (headerLines.stream()
                    .noneMatch(line -> line.endsWith(
                            ": Basic " + Base64.getEncoder().encodeToString("ann:p@ss+".getBytes(UTF_8))))) {
                client.getOutputStream()
                        .write(
                                "HTTP/1.1 407 Log in\r\nProxy-Authenticate: Basic realm=\"p\"\r\nConnection: close\r\n\r\n"
                                        .getBytes(UTF_8));
                return 0;
            }
            int port = Integer.parseInt(headerLines.get(0).replaceAll(".*:(\\d+) .*", "$1"));
            try (Socket target = new Socket(InetAddress.getLoopbackAddress(), port)) {
                client.getOutputStream().write("HTTP/1.1 200 OK\r\n\r\n".getBytes(UTF_8));
                background(() -> target.getInputStream().transferTo(client.getOutputStream()));
                return client.getInputStream().transferTo(target.getOutputStream());
            }
        }
    }

    /** Returns a server's TLS context for {@link #HOST} and 127.0.0.1, and writes its certificate. */
    public static SSLContext selfSigned(Path pem) throws Exception {
        KeyPair keys = KeyPairGenerator.getInstance("EC").generateKeyPair();
        X500Name name = new X500Name("CN=hub");
        Certificate certificate = new JcaX509CertificateConverter()
                .getCertificate(new JcaX509v3CertificateBuilder(
                                name,
                                BigInteger.ONE,
                                Date.from(Instant.now().minusSeconds(3600)),
                                Date.from(Instant.now().plusSeconds(3600)),
                                name,
                                keys.getPublic())
                        .addExtension(Extension.subjectAlternativeName, false, new GeneralNames(new GeneralName[] {
                            new GeneralName(GeneralName.iPAddress, "127.0.0.1"),
                            new GeneralName(GeneralName.dNSName, HOST)
                        }))
                        .build(new JcaContentSignerBuilder("SHA256withECDSA").build(keys.getPrivate())));
        Files.writeString(
                pem,
                "# Issuer: hub\n-----BEGIN CERTIFICATE-----\n"
                        + Base64.getMimeEncoder().encodeToString(certificate.getEncoded())
                        + "\n-----END CERTIFICATE-----\n");
        char[] password = "test".toCharArray();
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        store.setKeyEntry("hub", keys.getPrivate(), password, new Certificate[] {certificate});
        KeyManagerFactory managers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        managers.init(store, password);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(managers.getKeyManagers(), null, null);
        return context;
    }
}
