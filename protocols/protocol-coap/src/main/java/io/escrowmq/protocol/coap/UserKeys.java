package io.escrowmq.protocol.coap;

import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Principal;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Optional;
import javax.crypto.SecretKey;
import org.eclipse.californium.core.coap.Request;
import org.eclipse.californium.elements.auth.AdditionalInfo;
import org.eclipse.californium.elements.auth.ExtensiblePrincipal;
import org.eclipse.californium.scandium.auth.ApplicationLevelInfoSupplier;
import org.eclipse.californium.scandium.dtls.ConnectionId;
import org.eclipse.californium.scandium.dtls.HandshakeResultHandler;
import org.eclipse.californium.scandium.dtls.PskPublicInformation;
import org.eclipse.californium.scandium.dtls.PskSecretResult;
import org.eclipse.californium.scandium.dtls.pskstore.AdvancedPskStore;
import org.eclipse.californium.scandium.util.SecretUtil;
import org.eclipse.californium.scandium.util.ServerNames;
import org.jspecify.annotations.Nullable;

/**
 * The server's users to DTLS: the identity is a user's name, and the key its secret. Thread-safe.
 */
record UserKeys(Authority authority) implements AdvancedPskStore, ApplicationLevelInfoSupplier {

  private static final String USER = "escrowmq-user";

  /** Who has shown its secret in the handshake of this request's session. */
  static Optional<Principal> userOf(Request request) {
    return request.getSourceContext().getPeerIdentity() instanceof ExtensiblePrincipal<?> peer
        ? Optional.ofNullable(peer.getExtendedInfo().get(USER, Principal.class))
        : Optional.empty();
  }

  @Override
  public PskSecretResult requestPskSecretResult(
      ConnectionId connection,
      ServerNames names,
      PskPublicInformation identity,
      String algorithm,
      SecretKey otherSecret,
      byte[] seed,
      boolean extended) {
    Optional<Principal> user = authority.principal(identity.getPublicInfoAsString());
    // One that the handshake can wipe when it is over.
    SecretKey key = user.map(it -> SecretUtil.create(it.sharedKey())).orElse(null);
    return new PskSecretResult(connection, identity, key, user.orElse(null));
  }

  @Override
  public AdditionalInfo getInfo(java.security.Principal peer, @Nullable Object user) {
    return user == null ? AdditionalInfo.empty() : AdditionalInfo.from(Map.of(USER, user));
  }

  @Override
  public boolean hasEcdhePskSupported() {
    return true;
  }

  /** Only clients name themselves. */
  @Override
  public @Nullable PskPublicInformation getIdentity(InetSocketAddress peer, ServerNames names) {
    return null;
  }

  /** Every answer is there at once. */
  @Override
  public void setResultHandler(HandshakeResultHandler handler) {}
}
