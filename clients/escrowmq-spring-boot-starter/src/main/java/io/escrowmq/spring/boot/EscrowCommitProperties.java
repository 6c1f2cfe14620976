package io.escrowmq.spring.boot;

import java.time.Duration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * What an application can set about commits.
 *
 * @param patience How long a transaction that commits waits, with its locks, for a server that does
 *     not answer. Then it rolls back.
 */
@ConfigurationProperties("escrowmq.client.commit")
public record EscrowCommitProperties(@DefaultValue("8s") Duration patience) {}
