/** Connects Spring Boot applications to their test server, through Spring's test framework. */
@NullMarked
package io.escrowmq.test.spring;

import org.jspecify.annotations.NullMarked;
