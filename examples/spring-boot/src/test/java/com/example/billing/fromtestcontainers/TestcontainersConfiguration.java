package com.example.billing.fromtestcontainers;

import dev.ottla.Ottla;
import org.springframework.boot.kafka.autoconfigure.KafkaConnectionDetails;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.context.annotation.Bean;

@TestConfiguration(proxyBeanMethods = false)
class TestcontainersConfiguration {
    @Bean
    Ottla kafka() {
        return Ottla.builder().start();
    }

    @Bean
    KafkaConnectionDetails kafkaConnection(Ottla kafka) {
        return () -> kafka.info().brokers();
    }
}
