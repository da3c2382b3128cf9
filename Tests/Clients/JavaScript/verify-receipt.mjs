// Prints the statement of a receipt, for Tests/Clients/receipts.py: verify-receipt.mjs RECEIPT GENESIS

import process from "node:process";
import { DecisionReceipt } from "../../../Sources/Clients/JavaScript/receipt.js";

const [path, genesis] = process.argv.slice(2);
console.log(JSON.stringify(await (await DecisionReceipt.load(path)).verify(genesis)));
