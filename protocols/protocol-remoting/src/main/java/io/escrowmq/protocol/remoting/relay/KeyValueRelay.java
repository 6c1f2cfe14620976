package io.escrowmq.protocol.remoting.relay;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.protocol.remoting.admin.AdminRequestDispatcher;
import io.escrowmq.protocol.remoting.request.RemotingRequest;
import io.escrowmq.protocol.remoting.request.RequestFields;
import io.escrowmq.protocol.remoting.request.RequestParser;
import io.escrowmq.protocol.remoting.settings.RemotingOptions;
import io.escrowmq.protocol.remoting.settings.RemotingSettings;
import io.escrowmq.protocol.remoting.wire.HeaderEncoding;
import io.escrowmq.protocol.remoting.wire.RemotingCommand;
import io.escrowmq.protocol.remoting.wire.RemotingFrame;
import io.escrowmq.protocol.remoting.wire.RemotingResponse;
import io.escrowmq.protocol.remoting.wire.RequestCodes;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.protocol.remoting.wire.SingleRequestClient;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.ProtocolContext;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.protocol.cluster.ShardDirectory;
import io.escrowmq.spi.protocol.security.Caller;
import io.netty.buffer.ByteBufUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Both ends of the relay. A name server sends the request with its client's user and address, so
 * that shard 0 checks and audits the request as its own client's. Request and response are
 * encrypted with a key of the cluster, because servers need not be able to verify each other's
 * certificates. Thread-safe.
 */
public final class KeyValueRelay {

  /** The request between the servers. It has no signature, and clients cannot send it. */
  static final int RELAY_CODE = 30_900;

  static final String FIELD = "encrypted";

  private static final String PURPOSE = "key-value relay";
  private static final byte[] NO_CONTEXT = {};

  /** Limits the time in which a recorded request could be repeated. */
  private static final Duration MAX_CLOCK_DIFFERENCE = Duration.ofMinutes(5);

  private static final List<String> REQUEST_FIELDS = List.of("namespace", "key", "value");
  private static final Set<Integer> RELAYED_CODES =
      Set.of(
          RequestCodes.PUT_KV_CONFIG,
          RequestCodes.GET_KV_CONFIG,
          RequestCodes.DELETE_KV_CONFIG,
          RequestCodes.GET_KVLIST_BY_NAMESPACE);

  private final ProtocolContext context;
  private final RemotingSettings settings;
  private final NonceRandomness random = new NonceRandomness();

  /** Cached on the shard, so that the requests of strangers cause no reads of the store. */
  private volatile @Nullable RelayCipher ownCipher;

  public KeyValueRelay(ProtocolContext context, RemotingSettings settings) {
    this.context = context;
    this.settings = settings;
  }

  /** Whether this listener is a cluster's name server that must {@link #forward} the request. */
  public boolean forwards(int code) {
    return RELAYED_CODES.contains(code) && isInCluster() && context.services().isNameServer();
  }

  /** Whether the request is for {@link #serve}, which authenticates it. */
  public boolean serves(int code) {
    return code == RELAY_CODE && isInCluster() && !context.services().isNameServer();
  }

  private boolean isInCluster() {
    return context.routes().shardDirectory().isPresent();
  }

  /**
   * Returns the response of shard 0. Blocks.
   *
   * @param user empty if authentication is disabled
   */
  public RemotingResponse forward(RequestFields request, String user, InetAddress client) {
    ByteWriter plain = new ByteWriter().int64(context.time().nowMs());
    plain.text(user).text(client.getHostAddress()).int32(request.code());
    REQUEST_FIELDS.forEach(name -> plain.text(request.textOr(name, "")));
    RelayCipher cipher = cipher();
    byte[] encrypted = cipher.encrypt(plain.toArray(), NO_CONTEXT);
    RemotingFrame frame = send(encrypted);
    try {
      RemotingCommand response = frame.command();
      if (response.code() != ResponseCodes.SUCCESS) {
        return RemotingResponse.error(response.code(), response.remark());
      }
      ByteReader result =
          new ByteReader(
              cipher
                  .decrypt(ByteBufUtil.getBytes(frame.body()), encrypted)
                  .orElseThrow(() -> unavailable("another program answers at its address")));
      return RemotingResponse.success(
          result.optional(ByteReader::text).map(it -> Map.of("value", it)).orElse(Map.of()),
          result.rest());
    } finally {
      frame.release();
    }
  }

  private RemotingFrame send(byte[] encrypted) {
    InetSocketAddress shard =
        directory()
            .address(0, RemotingOptions.ID)
            .orElseThrow(() -> unavailable("it has no server"));
    RemotingCommand request =
        RemotingCommand.request(
            RELAY_CODE,
            0,
            false,
            Map.of(FIELD, Base64.getEncoder().encodeToString(encrypted)),
            HeaderEncoding.JSON);
    try {
      return SingleRequestClient.call(
          shard, settings.tls().isPresent(), request, settings.frames());
    } catch (IOException e) {
      throw unavailable("its server at " + shard + " does not answer (" + e + ")");
    }
  }

  private static BrokerException unavailable(String why) {
    return new BrokerException(
        ErrorCode.NOT_SERVING,
        "shard 0 stores the key-value configuration, but " + why,
        "Repeat the request when './mq cluster status' is healthy.");
  }

  /** Executes a request that a name server has forwarded. Blocks. */
  public RemotingResponse serve(RequestFields relayed) throws Exception {
    byte[] encrypted = decode(relayed.textOr(FIELD, ""));
    RelayCipher cipher = ownCipher;
    if (cipher == null) {
      cipher = cipher();
      ownCipher = cipher;
    }
    ByteReader plain =
        new ByteReader(
            cipher
                .decrypt(encrypted, NO_CONTEXT)
                .orElseThrow(
                    () -> refused("the request does not come from a server of this cluster")));
    if (Math.abs(plain.int64() - context.time().nowMs()) > MAX_CLOCK_DIFFERENCE.toMillis()) {
      throw refused("the servers' clocks differ by more than 5 minutes");
    }
    RemotingResponse response = execute(plain);
    if (response.code() != ResponseCodes.SUCCESS) {
      return response;
    }
    ByteWriter result = new ByteWriter();
    result.optional(Optional.ofNullable(response.fields().get("value")), (it, out) -> out.text(it));
    for (ByteBuffer part : response.body()) {
      byte[] bytes = new byte[part.remaining()];
      part.get(bytes);
      result.raw(bytes);
    }
    return RemotingResponse.success(Map.of(), cipher.encrypt(result.toArray(), encrypted));
  }

  private RemotingResponse execute(ByteReader plain) throws Exception {
    String user = plain.text();
    // The interface of a scoped IPv6 address exists only on the calling server.
    InetAddress client = InetAddress.ofLiteral(plain.text().replaceFirst("%.*", ""));
    int code = plain.int32();
    if (!RELAYED_CODES.contains(code) || !isShardZero()) {
      throw refused("this broker is not shard 0, or the request is not a key-value request");
    }
    Map<String, String> fields = new HashMap<>();
    REQUEST_FIELDS.forEach(name -> fields.put(name, plain.text()));
    var request =
        (RemotingRequest.Admin)
            new RequestParser(settings.frames())
                .parse(
                    RemotingCommand.request(code, 0, false, fields, HeaderEncoding.JSON),
                    ByteBuffer.allocate(0));
    var admin =
        new AdminRequestDispatcher(servicesOf(user, client), context.routes(), context.time());
    return Author.of(user, "remoting@" + client.getHostAddress())
        .call(() -> admin.handle(request.fields(), Optional.empty()).orElseThrow());
  }

  private boolean isShardZero() {
    return directory().brokers().indexOf(context.services().identity().name()) == 0;
  }

  private BrokerServices servicesOf(String user, InetAddress client) {
    BrokerServices services = context.services();
    return services.authority().enforced()
        ? services.as(
            Caller.of(
                services
                    .authority()
                    .principal(user)
                    .orElseThrow(() -> refused("shard 0 has no user " + user)),
                client,
                _ -> {}))
        : services;
  }

  private static byte[] decode(String base64) {
    try {
      return Base64.getDecoder().decode(base64);
    } catch (IllegalArgumentException _) {
      throw refused("the request does not come from a server of this cluster");
    }
  }

  private static BrokerException refused(String why) {
    return new BrokerException(
        ErrorCode.NO_PERMISSION,
        "a forwarded key-value request was refused: " + why,
        "Check the servers with './mq cluster status' and './mq cluster differences'.");
  }

  private RelayCipher cipher() {
    return RelayCipher.of(
        directory().key(0, PURPOSE).orElseThrow(() -> unavailable("it has no server")), random);
  }

  private ShardDirectory directory() {
    return context.routes().shardDirectory().orElseThrow();
  }
}
