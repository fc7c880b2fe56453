import { Controller, Inject, Module } from '@nestjs/common';
import {
  ClientKafka,
  ClientsModule,
  EventPattern,
  Payload,
  Transport,
} from '@nestjs/microservices';
import { Partitioners } from 'kafkajs';
import { lastValueFrom } from 'rxjs';

const SHIPPING = 3;

export interface Order {
  id: string;
  amount: number;
}

/** The consumer has the default settings of NestJS and KafkaJS. */
export const kafka = {
  transport: Transport.KAFKA as const,
  options: {
    client: { brokers: (process.env.KAFKA_BROKERS ?? 'localhost:9092').split(',') },
    consumer: { groupId: 'billing' },
    producer: { createPartitioner: Partitioners.DefaultPartitioner },
  },
};

@Controller()
class BillingController {
  constructor(@Inject('KAFKA') private readonly client: ClientKafka) {}

  @EventPattern('orders')
  async bill(@Payload() { id, amount }: Order) {
    if (amount === 0) return;
    await lastValueFrom(
      this.client.emit('invoices', { key: id, value: { total: amount + SHIPPING } }),
    );
  }
}

@Module({
  imports: [
    ClientsModule.register([
      { name: 'KAFKA', ...kafka, options: { ...kafka.options, producerOnlyMode: true } },
    ]),
  ],
  controllers: [BillingController],
})
export class BillingModule {}
