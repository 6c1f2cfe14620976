/**
 * Tests an application on Spring Boot 3.5, and the starter's binary compatibility with that
 * version.
 */
package io.escrowmq.bakery;
