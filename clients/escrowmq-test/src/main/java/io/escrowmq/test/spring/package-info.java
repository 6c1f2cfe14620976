/**
 * Connects Spring Boot applications to the server of their test, as Spring's test framework wants
 * it.
 */
@NullMarked
package io.escrowmq.test.spring;

import org.jspecify.annotations.NullMarked;
