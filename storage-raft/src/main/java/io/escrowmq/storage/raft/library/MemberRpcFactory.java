package io.escrowmq.storage.raft.library;

import com.alipay.remoting.CustomSerializerManager;
import com.alipay.remoting.config.BoltClientOption;
import com.alipay.remoting.serialization.SerializerManager;
import com.alipay.sofa.jraft.option.RpcOptions;
import com.alipay.sofa.jraft.rpc.RpcClient;
import com.alipay.sofa.jraft.rpc.impl.BoltRaftRpcFactory;
import com.alipay.sofa.jraft.rpc.impl.BoltRpcClient;
import com.alipay.sofa.jraft.util.SPI;
import io.escrowmq.spi.storage.TimeSource;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Replaces JRaft's default RPC factory. Creates connections on which members authenticate, and,
 * before the first connection, replaces the Hessian serializer, which would instantiate any class
 * that a peer names.
 */
@SPI(priority = 10)
public final class MemberRpcFactory extends BoltRaftRpcFactory {

  /** Stops the transport from setting up its own logging. JRaft logs the relevant events itself. */
  private static final Map<String, String> LOGGING_PROPERTIES =
      Map.of("sofa.middleware.log.disable", "true", "sofa.middleware.log.internal.level", "ERROR");

  /**
   * The size of JRaft's pools of send buffers, which are turned off. Each of up to 100 threads has
   * its own pool, and with large entries the pools occupy hundreds of megabytes of a leader's heap.
   */
  private static final String POOL_SIZE_PROPERTY = "jraft.recyclers.maxCapacityPerThread";

  /** Called once by JRaft. */
  public MemberRpcFactory() {
    ProtobufWarning.silence();
    System.setProperty(POOL_SIZE_PROPERTY, "0");
    LOGGING_PROPERTIES.forEach(System::setProperty);
    SerializerManager.addSerializer(SerializerManager.Hessian2, new RefusingSerializer());
    CustomSerializerManager.registerCustomSerializer(
        CallMessage.class.getName(), new CallMessage.Serializer());
    InlineResponseProcessor.register();
  }

  @Override
  public RpcClient createRpcClient(ConfigHelper<RpcClient> helper) {
    return new NonBlockingRpcClient(super.createRpcClient(helper), TimeSource.system());
  }

  @Override
  public @Nullable ConfigHelper<RpcClient> defaultJRaftClientConfigHelper(RpcOptions options) {
    if (!(options instanceof MemberOptions member)) {
      throw new IllegalArgumentException(
          "connections to members require member options, got " + options);
    }
    return client -> {
      if (client instanceof BoltRpcClient bolt) {
        bolt.getRpcClient()
            .option(
                BoltClientOption.EXTENDED_NETTY_CHANNEL_HANDLER,
                new MemberChannelHandlers(
                    member.authentication().map(method -> method::connecting),
                    new RequestBufferPool()));
      }
    };
  }
}
