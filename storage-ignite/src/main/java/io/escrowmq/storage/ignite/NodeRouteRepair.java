package io.escrowmq.storage.ignite;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.ignite.client.IgniteClient;
import org.apache.ignite.network.ClusterNode;

/**
 * Corrects how the client routes requests after the failure of a node. Thread-safe.
 *
 * <p>When a node returns with a new id, the client of Ignite 3.1 registers the connection under the
 * node's name, and then removes the old node's entry, which is the same entry (source: {@code
 * ReliableChannel.ClientChannelHolder.getOrCreateChannelAsync}). Requests for that node then go to
 * all nodes in turn, so its transactions fail. The repair uses reflection, because the only public
 * remedy is a new client, which would lose the observable timestamp and the open snapshots.
 */
final class NodeRouteRepair {

  private static final String UNSUPPORTED =
      "Ignite's client has an unsupported version; use the jars that come with the plug-in";

  /** The id of {@code ProtocolBitmaskFeature.TX_DIRECT_MAPPING} in the handshake. */
  private static final int DIRECT_MAPPING_FEATURE = 2;

  private final List<?> holders;
  private final Map<String, Object> holdersByNodeName;
  private final Method openChannel;
  private final Field serverNode;

  @SuppressWarnings("unchecked") // The type of the map's values is not public.
  NodeRouteRepair(IgniteClient client) {
    try {
      Object router = read(client, "ch");
      this.holders = (List<?>) read(router, "channels");
      this.holdersByNodeName = (Map<String, Object>) read(router, "nodeChannelsByName");
      Class<?> holderType = Objects.requireNonNull(holders.getFirst()).getClass();
      this.openChannel = holderType.getDeclaredMethod("getNow");
      this.serverNode = holderType.getDeclaredField("serverNode");
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(UNSUPPORTED, e);
    }
    openChannel.setAccessible(true);
    serverNode.setAccessible(true);
  }

  /**
   * Makes new clients of this class loader send all requests of a transaction to its coordinator.
   * Otherwise, an outdated route sends some tables' rows directly to another node, and the commit
   * omits these tables (source: {@code ClientTransactionCommitRequest.merge}).
   */
  static synchronized void disableDirectMapping() {
    try {
      Field features =
          Class.forName("org.apache.ignite.internal.client.TcpClientChannel")
              .getDeclaredField("SUPPORTED_FEATURES");
      features.setAccessible(true);
      ((BitSet) Objects.requireNonNull(features.get(null))).clear(DIRECT_MAPPING_FEATURE);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(UNSUPPORTED, e);
    }
  }

  /** Registers each open connection under the name of its node. Sends no request. */
  void run() {
    try {
      for (Object holder : holders) {
        if (openChannel.invoke(holder) != null
            && serverNode.get(holder) instanceof ClusterNode node) {
          holdersByNodeName.putIfAbsent(node.name(), holder);
        }
      }
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(UNSUPPORTED, e);
    }
  }

  private static Object read(Object owner, String name) throws ReflectiveOperationException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return Objects.requireNonNull(field.get(owner));
  }
}
