/** What Spring Boot 3.5 has elsewhere than Spring Boot 4: health, and Jackson 2. */
@NullMarked
package io.escrowmq.spring.boot3;

import org.jspecify.annotations.NullMarked;
