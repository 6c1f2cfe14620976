package io.escrowmq.spring.boot;

import java.time.Duration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The commit settings of an application.
 *
 * @param timeout How long a committing transaction waits, while holding its locks, for an
 *     unresponsive server before it rolls back.
 */
@ConfigurationProperties("escrowmq.client.commit")
public record EscrowCommitProperties(@DefaultValue("8s") Duration timeout) {}
