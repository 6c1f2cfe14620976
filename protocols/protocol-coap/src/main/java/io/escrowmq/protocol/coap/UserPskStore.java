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
 * Provides the server's users to DTLS as pre-shared keys: the identity is the user name, and the
 * key is the user's secret. Thread-safe.
 */
record UserPskStore(Authority authority) implements AdvancedPskStore, ApplicationLevelInfoSupplier {

  private static final String USER = "escrowmq-user";

  /** Returns the user that was authenticated in the handshake of the request's DTLS session. */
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
    Optional<Principal> user =
        authority.principal(identity.getPublicInfoAsString()).filter(Principal::canSign);
    // Copies the key, because Californium destroys the key object after the handshake.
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

  /** Returns null, because only clients send an identity. */
  @Override
  public @Nullable PskPublicInformation getIdentity(InetSocketAddress peer, ServerNames names) {
    return null;
  }

  /** Does nothing, because all results are returned synchronously. */
  @Override
  public void setResultHandler(HandshakeResultHandler handler) {}
}
