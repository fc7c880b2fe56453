package com.example.billing;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.json.JsonParseException;
import org.springframework.boot.json.JsonParserFactory;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultErrorHandler;

/** Writes an invoice for each order. Orders that are not JSON go to the topic dead-letters. */
@SpringBootApplication
public class Billing {
    private final KafkaTemplate<String, String> template;

    Billing(KafkaTemplate<String, String> template) {
        this.template = template;
    }

    @KafkaListener(topics = "orders", groupId = "billing")
    void bill(ConsumerRecord<String, String> order) throws Exception {
        Number cents = (Number) JsonParserFactory.getJsonParser().parseMap(order.value()).get("cents");
        long withTax = Math.round(cents.longValue() * 1.2);
        // The order must not be committed before its invoice is acknowledged.
        template.send("invoices", order.key(), "{\"cents\":" + withTax + "}").get();
    }

    @Bean
    DefaultErrorHandler errorHandler() {
        var handler = new DefaultErrorHandler(
                new DeadLetterPublishingRecoverer(template, (order, error) -> new TopicPartition("dead-letters", -1)));
        handler.addNotRetryableExceptions(JsonParseException.class);
        return handler;
    }

    public static void main(String[] arguments) {
        SpringApplication.run(Billing.class, arguments);
    }
}
