package io.escrowmq.spring.boot;

import java.time.Duration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The settings for cleaning the table {@code escrow_inbox}.
 *
 * @param clean Whether to delete the inbox rows of messages that no broker can deliver again.
 * @param margin How much longer inbox rows are kept, to allow for wrong clocks. At least one hour.
 */
@ConfigurationProperties("escrowmq.client.inbox")
public record EscrowInboxProperties(
    @DefaultValue("true") boolean clean, @DefaultValue("1d") Duration margin) {}
