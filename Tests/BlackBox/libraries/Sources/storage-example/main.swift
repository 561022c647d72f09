import PosixDisk
import Storage

let store = try LocalStore(folder: "shop-data")
try store.put("milk", for: "cart/7")
if let value = try store.get("cart/7") {
    print(String(buffer: value))  // milk
}

var checkout = LocalStore.Batch()
checkout.delete("cart/7")
checkout.put("milk", for: "order/7")
try store.write(checkout)
print(try store.entries(prefix: "order/").map { String(buffer: $0.key) })  // ["order/7"]
try store.close()
