package io.escrowmq.spi.protocol;

import io.escrowmq.spi.storage.StorageOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Gives every listener the same options, except that each listener has its own ports. */
record DefaultListenerRules(ProtocolProvider protocol) implements ListenerRules {

  @Override
  public Map<String, String> options(ListenerPlace place, ServerPlan plan) {
    Map<String, String> options = new HashMap<>(plan.of(protocol.id()));
    List<String> ports = protocol.ports();
    for (StorageOption option : protocol.options()) {
      if (ports.contains(option.key())) {
        int set = Integer.parseInt(options.getOrDefault(option.key(), option.standard()));
        int own = place.port(set, place.number() * ports.size());
        options.put(option.key(), Integer.toString(own));
      }
    }
    return options;
  }
}
