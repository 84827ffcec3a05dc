package org.steelworks.core.node;

import java.io.NotSerializableException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.cluster.InternalClusterAction;
import org.apache.pekko.cluster.protobuf.ClusterMessageSerializer;
import org.apache.pekko.serialization.SerializerWithStringManifest;
import org.steelworks.core.reason.Reason;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Drops join requests that {@link CertificateRule} rejects. It wraps Pekko's cluster message serializer without
 * changing the wire format. Pekko has no other hook for a member to reject a join, because its configuration check is
 * enforced by the joining node.
 */
public final class JoinGate extends SerializerWithStringManifest {
    private final ExtendedActorSystem system;
    private final ClusterMessageSerializer delegate;

    /** Called by Pekko. */
    public JoinGate(ExtendedActorSystem system) {
        this.system = system;
        this.delegate = new ClusterMessageSerializer(system);
    }

    @Override
    public int identifier() {
        return delegate.identifier();
    }

    @Override
    public String manifest(Object message) {
        return delegate.manifest(message);
    }

    @Override
    public byte[] toBinary(Object message) {
        return delegate.toBinary(message);
    }

    @Override
    public Object fromBinary(byte[] bytes, String manifest) throws NotSerializableException {
        Object message = delegate.fromBinary(bytes, manifest);
        if (message instanceof InternalClusterAction.Join join) {
            check(join);
        }
        return message;
    }

    private void check(InternalClusterAction.Join join) throws NotSerializableException {
        // A Join follows this node's reply to the initial request. The connection for that reply has already verified
        // the joining node's certificate.
        Optional<MachineCertificate> certificate =
                PeerCertificates.of(system).certificateAt(join.node().address());
        if (certificate.isEmpty()) {
            throw new NotSerializableException(join.node().address() + " has not presented a certificate yet");
        }
        Set<String> roles = CollectionConverters.asJava(join.roles());
        List<String> knownRoles =
                roles.stream().filter(NodeSettings::isKnownRole).sorted().toList();
        String refusal =
                CertificateRule.rejectionReason(certificate.get(), NodeSettings.nodeName(roles, "(none)"), knownRoles);
        if (!refusal.isEmpty()) {
            JoinRefusals.add(certificate.get().name(), Reason.plain(refusal));
            throw new NotSerializableException(join.node().address() + " may not join: " + refusal);
        }
    }
}
