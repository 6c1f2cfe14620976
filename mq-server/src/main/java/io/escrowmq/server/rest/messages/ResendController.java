package io.escrowmq.server.rest.messages;

import io.escrowmq.broker.letters.DeadLetterChange;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.TimeSource;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Resends dead letters: either specified ones, or all that match a filter. */
@RestController
@RequiresRole(Role.OPERATE)
@RequestMapping("/api/v1/dead-letters/{group}/resends")
record ResendController(BrokerResolver brokers, RestCaller caller, TimeSource time) {

  /**
   * Resends the specified dead letters, or all that match a filter, to their group only. Each
   * message gets the full number of attempts again.
   *
   * @param group the consumer group
   */
  @PostMapping
  @MergedBy(DeadLetterChangeMerge.class)
  DeadLetterChangeResult resend(
      @PathVariable String group, @RequestBody DeadLetterChangeRequest body) {
    DeadLetterChangeRequest.requireAbsent("targetTopic", body.targetTopic());
    var resend = new DeadLetterChange.ResendToGroup(Boolean.TRUE.equals(body.superseded()));
    return new DeadLetterChangeRunner(brokers, caller, time, group, body, resend).run();
  }
}
